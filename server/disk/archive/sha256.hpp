/// Computes the checksum at the end of the files that `etcdctl snapshot save` writes.
#pragma once

#include <conclave/types.hpp>

#include <memory>

struct evp_md_ctx_st;

namespace conclave::archive {

class sha256 {
public:
    static constexpr std::size_t size = 32;

    sha256();

    void add(bytes_view part);

    /// The hash of all parts. To be called once.
    [[nodiscard]] bytes finish();

private:
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

/// The content of a snapshot fills whole blocks of this size. etcdctl recognizes a checksum by the
/// bytes that remain.
inline constexpr std::size_t snapshot_block_size = 512;

[[nodiscard]] constexpr bool has_checksum(bytes_view file) {
    return file.size() % snapshot_block_size == sha256::size;
}

/// True if the file ends with the hash of everything before it.
[[nodiscard]] bool has_valid_checksum(bytes_view file);

} // namespace conclave::archive
