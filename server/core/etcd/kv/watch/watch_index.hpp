/// Finds the watches that a change of a key is for.
#pragma once

#include "server/core/etcd/kv/watch/range_tree.hpp"
#include "server/core/etcd/kv/watch/watch.hpp"
#include "server/core/rows/segmented_map.hpp"

#include <array>
#include <cstddef>
#include <unordered_map>
#include <vector>

namespace conclave::kv {

/// Groups of watches: those of one key in a hash table, those of a range in a tree. A look-up costs
/// about the same for ten watches and for a hundred thousand.
class watch_index {
public:
    /// `hash_seed` keeps clients from choosing keys that collide; it never shows in a result.
    explicit watch_index(std::uint64_t hash_seed) : hash_{hash_seed} {}

    /// Adds the watch to the group with its range and its need.
    void add(watch& added);

    /// The group that `add` would choose; null if it would make one.
    [[nodiscard]] watch_group* find_group(const watch& added);

    /// The group goes with its last watch.
    /// @return false if the group is gone
    bool remove(watch& removed);

    /// Appends the groups whose range contains the key, always in the same order. Ranges whose
    /// filter drops such an event cost nothing. Groups do not move.
    void find(bytes_view key, bool is_put, std::vector<watch_group*>& into);

    [[nodiscard]] std::size_t watch_count() const { return watch_count_; }

    /// One of the watches. Precondition: there is one.
    [[nodiscard]] watch& any() const { return *groups_.back()->watches.first(); }

private:
    struct key_hash {
        std::uint64_t seed;

        std::size_t operator()(bytes_view key) const;
    };

    /// Keys are views of the group's range. A key has one group for each need.
    using key_table = std::unordered_multimap<bytes_view, watch_group, key_hash>;

    static constexpr float load_factor_min = 0.5F; ///< each row of a chain is a cache miss

    [[nodiscard]] key_table& table_of(bytes_view key) { return keys_.of(hash_(key)); }

    [[nodiscard]] range_tree& ranges_of(watch_need need) {
        return ranges_.at((need.puts ? 2 : 0) + (need.deletions ? 1 : 0));
    }

    [[nodiscard]] watch_group& add_group(const watch& first);
    void erase(const watch_group& empty);

    key_hash hash_;
    rows::hash_segments<key_table> keys_{key_table{0, hash_}, load_factor_min};
    std::array<range_tree, 4> ranges_; ///< by their filters
    std::vector<watch_group*> groups_; ///< all of them, each at its number
    std::size_t watch_count_ = 0;
};

} // namespace conclave::kv
