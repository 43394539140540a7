#include "server/core/etcd/kv/watch/watch_index.hpp"

#include <xxhash.h>

#include <algorithm>

namespace conclave::kv {

std::size_t watch_index::key_hash::operator()(bytes_view key) const {
    return XXH3_64bits_withSeed(key.data(), key.size(), seed);
}

void watch_index::add(watch& added) {
    watch_group* const found = find_group(added);
    watch_group& group = found != nullptr ? *found : add_group(added);
    added.range = group.range; // one copy for all
    added.group = &group;
    group.watches.add(added);
    ++watch_count_;
}

watch_group* watch_index::find_group(const watch& added) {
    if (!added.range->keys().is_one_key()) {
        return ranges_of(added.need).find(*added.range, added.need);
    }
    const auto [begin, end] = table_of(added.range->key).equal_range(added.range->key);
    const auto found =
        std::find_if(begin, end, [&](const auto& each) { return each.second.need == added.need; });
    return found != end ? &found->second : nullptr;
}

watch_group& watch_index::add_group(const watch& first) {
    const bytes_view key = first.range->key;
    watch_group& added =
        first.range->keys().is_one_key()
            ? table_of(key).emplace(key, watch_group{first.range, first.need})->second
            : ranges_of(first.need).add(first.range, first.need);
    added.number = static_cast<std::uint32_t>(groups_.size());
    groups_.push_back(&added);
    return added;
}

bool watch_index::remove(watch& removed) {
    watch_group& group = *std::exchange(removed.group, nullptr);
    group.watches.remove(removed);
    --watch_count_;
    if (!group.watches.empty()) {
        return true;
    }
    erase(group);
    return false;
}

void watch_index::erase(const watch_group& empty) {
    groups_.back()->number = empty.number;
    groups_[empty.number] = groups_.back();
    groups_.pop_back();
    if (!empty.range->keys().is_one_key()) {
        ranges_of(empty.need).erase(empty);
        return;
    }
    key_table& in = table_of(empty.range->key);
    const auto [begin, end] = in.equal_range(empty.range->key);
    in.erase(std::find_if(begin, end, [&](const auto& each) { return &each.second == &empty; }));
}

void watch_index::find(bytes_view key, bool is_put, std::vector<watch_group*>& into) {
    const auto [begin, end] = table_of(key).equal_range(key);
    std::for_each(begin, end, [&](auto& each) { into.push_back(&each.second); });
    ranges_of({}).find_all(key, into);
    ranges_of({.puts = is_put, .deletions = !is_put}).find_all(key, into);
}

} // namespace conclave::kv
