/// The file that `etcdctl snapshot save` gets from a server (docs/formats/key-snapshot.md).
///
/// It holds the rows of etcd clients only. They have no right to read znodes, sessions or the
/// secret of the ensemble.
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/archive/sha256.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <string>

namespace conclave::archive {

inline constexpr bytes_view key_snapshot_signature = "conclave-keys\n";

/// Writes the file in parts, except for the checksum at its end.
class key_snapshot_writer {
public:
    /// `from` must outlive this, and must not change.
    explicit key_snapshot_writer(const rows::table_reader& from) : from_(from) {}

    /// Appends rows until `out` has `size` bytes or more, or the file is complete.
    /// Precondition: it is not complete.
    /// @throws rows::corrupt_state
    void write(bytes& out, std::size_t size);

    [[nodiscard]] bool is_complete() const { return table_ == rows::table_count; }

    [[nodiscard]] std::uint64_t written_size() const { return written_size_; }

private:
    const rows::table_reader& from_;
    std::uint8_t table_ = 0;
    bytes next_key_;
    std::uint64_t written_size_ = 0;
};

/// Verifies the checksum of a whole file, then visits its rows.
/// @return the reason if the file is damaged or of a later version
[[nodiscard]] result<void, std::string> read_key_snapshot(
    bytes_view file, function_ref<void(rows::table in, bytes_view key, bytes_view value)> visit
);

} // namespace conclave::archive
