/// Numbers on which all servers agree at a revision.
#pragma once

#include "server/core/etcd/kv/state/key_row.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/rows/digest.hpp"

#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

struct totals {
    std::int64_t revision = 1;
    std::int64_t compacted = -1; ///< older revisions cannot be read; -1: there was no compaction
    std::int64_t key_count{};
    std::int64_t live_size{}; ///< bytes of all keys and their values
    rows::digest contents;    ///< the sum over all keys, leases, members, users and roles

    static void fields(auto& archive, auto& record) {
        archive(
            record.revision,
            record.compacted,
            record.key_count,
            record.live_size,
            record.contents.high,
            record.contents.low
        );
    }

    /// The sum that servers compare.
    [[nodiscard]] rows::digest digest() const;

    friend bool operator==(const totals&, const totals&) = default;
};

/// The share of a key in the digest. The history has none: each of its changes was the newest
/// one once, and was compared then.
class key_digest {
public:
    explicit key_digest(bytes_view key);

    /// Precondition: the key exists.
    [[nodiscard]] rows::digest of(const key_record& record) const;

private:
    std::uint64_t low_;
    std::uint64_t high_;
};

[[nodiscard]] rows::digest digest_of(const granted_lease& lease);

/// @param encoded  its message, in protobuf
[[nodiscard]] rows::digest digest_of_member(bytes_view encoded);

/// The share of a row of table `kv_access`.
[[nodiscard]] rows::digest digest_of_access(bytes_view key, bytes_view row);

} // namespace conclave::kv
