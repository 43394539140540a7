/// Answers a HashKV.
#pragma once

#include "server/core/etcd/kv/state/totals.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

namespace conclave::kv {

/// Reads all keys as of a revision, with their values, and adds up their digests, in steps.
///
/// The history does not count, because servers remove it at different times. So the hash of a
/// revision is the same on all members, and before and after a compaction.
class hash_walk {
public:
    /// The revision must be readable. `compacted` is only reported.
    hash_walk(std::int64_t revision, std::int64_t compacted);

    /// Appends the fields of the response that come after its header.
    /// @return true once the response is complete
    [[nodiscard]] bool work(const versions& from, bytes& answer, std::size_t& steps);

private:
    totals sum_; ///< has only the revision and the contents
    std::int64_t compacted_;
    bytes next_key_;
};

} // namespace conclave::kv
