/// The row of a key in table `kv_key`, which describes its newest change.
#pragma once

#include "server/core/etcd/kv/state/change_chain.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::kv {

struct key_record {
    bool is_deleted = false;
    // These are zero if the key is deleted.
    std::int64_t create_revision{};
    std::int64_t version{};
    std::int64_t lease{};
    std::uint32_t value_size{};
    std::uint64_t value_hash{};
    change_chain changes{};
    std::optional<bytes_view> value{}; ///< if the row has a copy of it

    [[nodiscard]] std::int64_t mod_revision() const { return changes.newest.revision; }
};

/// An encoded row (docs/formats/checkpoint.md). It decodes no more than it is asked for, because a
/// count of keys looks at very many. A view.
class key_row {
public:
    /// @return nothing if the row is damaged. `is_checked`: compare the checksum, which rows in
    /// memory do not need.
    [[nodiscard]] static std::optional<key_row> open(bytes_view encoded, bool is_checked);

    [[nodiscard]] bool is_deleted() const;
    [[nodiscard]] std::int64_t mod_revision() const;
    [[nodiscard]] key_record record() const;

    [[nodiscard]] bytes_view encoded() const { return encoded_; }

private:
    explicit key_row(bytes_view encoded) : encoded_(encoded) {}

    bytes_view encoded_;
};

[[nodiscard]] std::size_t encoded_size(const key_record& from);

/// Writes a row of `encoded_size` bytes.
void encode(const key_record& from, char* to);

} // namespace conclave::kv
