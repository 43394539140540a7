/// What the operator may decide about the checkpoint store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <limits>

namespace conclave::store {

/// When updates go into runs, and how much the runs may hold (docs/decisions/0017).
struct run_limits {
    /// Below these, writing the pages of the table costs little.
    std::uint64_t table_size_min = std::uint64_t{32} << 20U;
    std::uint64_t update_count_min = 2048;

    /// Merging keeps the runs within these, and within a third of the tables.
    std::uint64_t entry_count_max = 5'000'000;
    std::size_t run_count_max = 1024;
};

struct checkpoint_settings {
    /// Where data.mdb and lock.mdb live. Its parent must exist.
    std::filesystem::path directory;

    /// Address space that is reserved for the map; the file grows only as it is used. `grow_map`
    /// doubles it.
    std::size_t map_size = std::size_t{64} << 30;

    /// Octets of the map that may stay resident after a commit.
    std::size_t resident_size_max = std::size_t{32} << 20;

    /// Octets of heap that LMDB may keep after a commit for the next one (it keeps every page that
    /// a commit changed); beyond, `refresh` reopens the environment to give them back, which takes
    /// about 0.1 ms per MiB.
    std::size_t heap_size_max = std::size_t{32} << 20;

    /// Bytes of a table from which on reads are prefetched. Smaller ones stay in the caches.
    std::uint64_t prefetched_size_min = std::uint64_t{16} << 20U;

    /// Bytes of the file from which on any of its pages may be missing from memory.
    std::uint64_t evicted_size_min = std::numeric_limits<std::uint64_t>::max();

    run_limits runs{};

    /// For tests, which cannot make every file system evict a page: all count as missing.
    bool assumes_eviction = false;
};

} // namespace conclave::store
