#include "server/core/zookeeper/sessions/watch_table.hpp"

#include <conclave/assert.hpp>
#include <conclave/path.hpp>

#include <algorithm>
#include <bit>
#include <limits>
#include <utility>

namespace conclave::session {

namespace {

constexpr std::size_t size_per_path = 110;
constexpr std::size_t size_per_holder = 40;

/// Where `watcher` stands among holders, or where it would stand.
auto place_of(auto& holders, watcher_id watcher) {
    return std::ranges::lower_bound(holders, watcher, {}, [](const auto& held) {
        return held.watcher;
    });
}

/// Doubling would leave more room unused than the promised octets per watch allow.
void grow_by_half(auto& list) {
    if (list.size() == list.capacity()) {
        list.reserve(list.size() + list.size() / 2 + 1);
    }
}

/// Gives memory back once three quarters of it lie idle; so the copy is paid for by the removals
/// before it.
void shrink(auto& list) {
    if (list.size() < list.capacity() / 4) {
        list.shrink_to_fit();
    }
}

} // namespace

watch_table::kind_set watch_table::fired_by(event_type type) {
    constexpr kind_set on_node =
        bit(watch_kind::data) | bit(watch_kind::persistent) | bit(watch_kind::recursive);
    switch (type) {
    case event_type::created:
    case event_type::data_changed:
        return on_node;
    case event_type::deleted:
        return on_node | bit(watch_kind::child);
    case event_type::children_changed:
        return bit(watch_kind::child) | bit(watch_kind::persistent);
    }
    return 0;
}

watch_table::kind_set watch_table::selected_by(watch_selection which) {
    switch (which) {
    case watch_selection::child:
        return bit(watch_kind::child);
    case watch_selection::data:
        return bit(watch_kind::data);
    case watch_selection::persistent:
        return bit(watch_kind::persistent);
    case watch_selection::recursive:
        return bit(watch_kind::recursive);
    case watch_selection::any:
        return bit(watch_kind::child) | bit(watch_kind::data) | bit(watch_kind::persistent) |
               bit(watch_kind::recursive);
    }
    return 0;
}

void watch_table::add(watcher_id watcher, bytes_view path, watch_kind kind) {
    row* const at = &paths_.find_or_add(path);
    std::vector<holder>& holders = at->second;
    auto held = place_of(holders, watcher);
    if (held == holders.end() || held->watcher != watcher) {
        watched_paths& own = watchers_[watcher];
        own.size += size_per_path + size_per_holder + path.size();
        size_ += size_per_holder + (holders.empty() ? size_per_path + path.size() : 0);
        std::vector<row*>& watched = own.rows;
        const auto index = held - holders.begin();
        grow_by_half(holders);
        held = holders.insert(
            holders.begin() + index, holder{watcher, static_cast<std::uint32_t>(watched.size())}
        );
        grow_by_half(watched);
        watched.push_back(at);
        count(path, *held);
    }
    if ((held->kinds & bit(kind)) != 0) {
        return;
    }
    held->kinds = static_cast<kind_set>(held->kinds | bit(kind));
    ++watch_count_;
    if (kind == watch_kind::recursive) {
        recursive_root& root = recursive_[at->first];
        root.at = at;
        recursive_sizes_[path.size()] += root.count++ == 0 ? 1 : 0;
    }
}

void watch_table::trigger(event_type type, bytes_view path, function_ref<void(watcher_id)> notify) {
    CONCLAVE_ASSERT(heard_.empty());
    const kind_set fired = fired_by(type);
    fire_at(path, fired);
    if ((fired & bit(watch_kind::recursive)) != 0 && !recursive_.empty()) {
        fire_above(path);
    }
    for (const watcher_id watcher : heard_) {
        notify(watcher);
    }
    heard_.clear();
}

void watch_table::fire_at(bytes_view path, kind_set fired) {
    row* const at = paths_.find(path);
    if (at == nullptr) {
        return;
    }
    constexpr kind_set one_shot = bit(watch_kind::data) | bit(watch_kind::child);
    std::vector<holder>& holders = at->second;
    for (holder& held : holders) {
        if ((held.kinds & fired) != 0) {
            heard_.push_back(held.watcher);
            take(*at, held, held.kinds & fired & one_shot);
        }
    }
    std::erase_if(holders, [](const holder& held) { return held.kinds == 0; });
    shrink(holders);
    erase_if_unwatched(*at);
}

void watch_table::erase_if_unwatched(row& which) {
    if (which.second.empty()) {
        size_ -= size_per_path + which.first.size();
        paths_.extract(which);
    }
}

void watch_table::fire_above(bytes_view path) {
    const std::size_t heard_at_path = heard_.size();
    for (auto each = recursive_sizes_.upper_bound(0);
         each != recursive_sizes_.end() && each->first < path.size();
         ++each) {
        const std::size_t size = each->first;
        const bool is_ancestor = size == 1 || path[size] == '/';
        const auto root = is_ancestor ? recursive_.find(path.substr(0, size)) : recursive_.end();
        if (root == recursive_.end()) {
            continue;
        }
        for (const holder& held : root->second.at->second) {
            if ((held.kinds & bit(watch_kind::recursive)) != 0) {
                heard_.push_back(held.watcher);
            }
        }
    }
    if (heard_.size() > heard_at_path) {
        std::ranges::sort(heard_);
        heard_.erase(std::unique(heard_.begin(), heard_.end()), heard_.end());
    }
}

bool watch_table::contains(watcher_id watcher, bytes_view path, watch_selection which) const {
    const row* const at = paths_.find(path);
    if (at == nullptr) {
        return false;
    }
    const auto held = place_of(at->second, watcher);
    return held != at->second.end() && held->watcher == watcher &&
           (held->kinds & selected_by(which)) != 0;
}

bool watch_table::remove(watcher_id watcher, bytes_view path, watch_selection which) {
    row* const at = paths_.find(path);
    return at != nullptr && remove_at(*at, watcher, selected_by(which));
}

void watch_table::drop(watcher_id watcher) {
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    static_cast<void>(drop(watcher, steps));
}

bool watch_table::drop(watcher_id watcher, std::size_t& steps) {
    // Each turn takes the last path off the watcher's list, and the last turn the list itself.
    for (auto owner = watchers_.find(watcher); owner != watchers_.end();
         owner = watchers_.find(watcher), --steps) {
        if (steps == 0) {
            return false;
        }
        remove_at(*owner->second.rows.back(), watcher, selected_by(watch_selection::any));
    }
    return true;
}

void watch_table::count_with(counter to) {
    counter_ = std::move(to);
    counter_number_ = std::max<std::uint16_t>(static_cast<std::uint16_t>(counter_number_ + 1), 1);
    counted_ = counter_ ? std::optional{count_progress{}} : std::nullopt;
}

void watch_table::continue_count(std::size_t steps) {
    for (std::size_t taken = 0; counted_ && taken < steps; ++taken) {
        auto& [index, bucket, bucket_count] = *counted_;
        path_map::segment& in = paths_.segments()[index];
        if (std::exchange(bucket_count, in.bucket_count()) != in.bucket_count()) {
            bucket = 0; // the rows have moved to other buckets
        }
        for (auto at = in.begin(bucket); at != in.end(bucket); ++at) {
            std::ranges::for_each(at->second, [&](holder& each) { count(at->first, each); });
            taken += at->second.size();
        }
        if (++bucket == bucket_count) {
            const bool is_last = index + 1 == paths_.segments().size();
            counted_ = is_last ? std::nullopt : std::optional{count_progress{index + 1}};
        }
    }
}

void watch_table::count(bytes_view path, holder& held) {
    if (counter_ && std::exchange(held.counted_by, counter_number_) != counter_number_) {
        counter_(path, 1);
    }
}

bool watch_table::remove_at(row& at, watcher_id watcher, kind_set selected) {
    std::vector<holder>& holders = at.second;
    const auto held = place_of(holders, watcher);
    if (held == holders.end() || held->watcher != watcher || (held->kinds & selected) == 0) {
        return false;
    }
    take(at, *held, held->kinds & selected);
    if (held->kinds == 0) {
        holders.erase(held);
        shrink(holders);
    }
    erase_if_unwatched(at);
    return true;
}

void watch_table::take(const row& from, holder& held, kind_set taken) {
    watch_count_ -= static_cast<std::size_t>(std::popcount(taken));
    held.kinds = static_cast<kind_set>(held.kinds & ~taken);
    if ((taken & bit(watch_kind::recursive)) != 0) {
        const auto root = recursive_.find(from.first);
        if (--root->second.count == 0) {
            recursive_.erase(root);
            if (--recursive_sizes_[from.first.size()] == 0) {
                recursive_sizes_.erase(from.first.size());
            }
        }
    }
    if (held.kinds == 0) {
        if (counter_ && held.counted_by == counter_number_) {
            counter_(from.first, -1);
        }
        unlink(from, held);
    }
}

void watch_table::unlink(const row& from, const holder& held) {
    const auto owner = watchers_.find(held.watcher);
    owner->second.size -= size_per_path + size_per_holder + from.first.size();
    size_ -= size_per_holder;
    std::vector<row*>& watched = owner->second.rows;
    row* const last = watched.back();
    watched[held.position] = last;
    place_of(last->second, held.watcher)->position = held.position;
    watched.pop_back();
    shrink(watched);
    if (watched.empty()) {
        watchers_.erase(owner);
    }
}

std::size_t watch_table::size_of(watcher_id watcher) const {
    const auto found = watchers_.find(watcher);
    return found != watchers_.end() ? found->second.size : 0;
}

std::size_t watch_table::watcher_count() const {
    return watchers_.size();
}

std::size_t watch_table::path_count() const {
    return paths_.size();
}

std::size_t watch_table::watch_count() const {
    return watch_count_;
}

std::size_t watch_table::visit_some(
    std::size_t position,
    std::size_t count,
    function_ref<void(bytes_view path, watcher_id watcher)> visit
) const {
    const auto& segments = paths_.segments();
    std::size_t index = position % segments.size();
    std::size_t bucket = position / segments.size();
    // Empty buckets cost time as well.
    for (std::size_t seen = 0, left = 4 * count + segments.size(); seen < count && left != 0;
         --left) {
        const path_map::segment& in = segments[index];
        bucket = std::min(bucket, in.bucket_count() - 1); // it may have shrunk
        for (auto at = in.begin(bucket); at != in.end(bucket); ++at, ++seen) {
            for (const holder& held : at->second) {
                visit(at->first, held.watcher);
            }
        }
        if (++bucket == in.bucket_count()) {
            bucket = 0;
            if (++index == segments.size()) {
                return 0;
            }
        }
    }
    return bucket * segments.size() + index;
}

} // namespace conclave::session
