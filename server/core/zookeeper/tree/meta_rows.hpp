/// The rows of table `meta` that belong to the tree (docs/formats/checkpoint.md). Private to this
/// folder.
#pragma once

#include "server/core/rows/checked_row.hpp"

namespace conclave::tree {

inline constexpr bytes_view hash_seed_row = "hash_seed";
inline constexpr bytes_view counters_row = "tree_counters";
inline constexpr bytes_view stored_size_row = "tree_size";

struct counters_record {
    std::int64_t node_count{};
    std::int64_t data_size{};
    std::uint64_t digest_high{};
    std::uint64_t digest_low{};

    static void fields(auto& archive, auto& record) {
        archive(record.node_count, record.data_size, record.digest_high, record.digest_low);
    }
};

} // namespace conclave::tree
