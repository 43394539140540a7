#include "server/core/etcd/kv/watch/history_walk.hpp"

#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/core/etcd/kv/state/steps.hpp"
#include "server/core/etcd/kv/watch/watch_stream.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <functional>
#include <tuple>

namespace conclave::kv {

namespace {

constexpr std::uint32_t events_field = 11; ///< of WatchResponse

} // namespace

bool history_walk::by_place::operator()(const watch* left, const watch* right) const {
    const auto order = std::tie(left->next, left->stream->id, left->id) <=>
                       std::tie(right->next, right->stream->id, right->id);
    // A closed stream and an open one may have the same id.
    return std::is_eq(order) ? std::less<>{}(left, right) : std::is_lt(order);
}

history_walk::history_walk(
    const state& keys, change_place begin, const walk_limits& limits, std::vector<watch*>& displaced
)
    : keys_(keys)
    , limits_(limits)
    , displaced_(displaced)
    , position_(begin)
    , index_(limits.hash_seed) {
    keep_history();
}

// ---- watches ----

bool history_walk::suits(change_place place, change_place end) const {
    const auto [first, second] = std::minmax(place, position_);
    const bool is_reachable = first == position_ || index_.watch_count() == 0;
    return is_reachable && second.revision - first.revision <= end.revision - second.revision;
}

void history_walk::add(watch& added) {
    if (added.next < position_) {
        CONCLAVE_ASSERT(index_.watch_count() == 0);
        position_ = added.next;
        kept_ = nullptr;
        keep_history();
    }
    added.walk = this;
    later_.insert(&added);
}

void history_walk::admit(receiver receive) {
    while (!later_.empty() && (*later_.begin())->next <= position_) {
        watch& admitted = **later_.begin();
        later_.erase(later_.begin());
        if (!gathered_.empty()) {
            send_before(admitted, receive);
        }
        index_.add(admitted);
    }
}

/// Sends the events that are gathered for the group that the watch will join. They are not for it.
void history_walk::send_before(const watch& joining, receiver receive) {
    const watch_group* group = index_.find_group(joining);
    if (group != nullptr && group->batch != watch_group::no_batch &&
        !gathered_[group->batch].events.empty()) {
        send(gathered_[group->batch], receive);
    }
}

void history_walk::remove(watch& removed) {
    if (removed.group != nullptr) {
        leave_group(removed);
    } else {
        later_.erase(&removed);
    }
    removed.walk = nullptr;
}

watch& history_walk::take_any() {
    const bool is_admitted = index_.watch_count() != 0;
    watch& taken = is_admitted ? index_.any() : **later_.begin();
    remove(taken);
    if (is_admitted) {
        taken.next = position_;
    }
    return taken;
}

/// @return false if the group is gone
bool history_walk::leave_group(watch& leaving) {
    const std::uint32_t batch = leaving.group->batch;
    if (index_.remove(leaving)) {
        return true;
    }
    if (batch != watch_group::no_batch) {
        gathered_size_ -= gathered_[batch].events.size();
        gathered_[batch] = {};
    }
    return false;
}

void history_walk::displace(watch& leaving, change_place next) {
    leave_group(leaving);
    leaving.walk = nullptr;
    leaving.next = next;
    displaced_.push_back(&leaving);
}

/// Keeps what is to be read from compaction, with the revision before it, where prev_kv is from.
void history_walk::keep_history() {
    const std::int64_t needed = position_.revision - 1;
    if (needed >= keys_.revision()) {
        kept_ = nullptr;
    } else if (needed >= keys_.compacted()) {
        kept_ = keys_.keep(needed);
    } else if (!kept_) {
        kept_ = keys_.keep(keys_.compacted());
    } // else a compaction has overtaken this walk, which continues with the history that it has
      // kept
}

// ---- events ----

void history_walk::read(change_place end, std::size_t& steps, receiver receive) {
    admit(receive);
    if (index_.watch_count() == 0) { // no change matters before the next watch begins
        const change_place next = later_.empty() ? end : std::min((*later_.begin())->next, end);
        position_ = std::max(position_, next);
    }
    if (position_ < end && read_changes(end, steps, receive)) {
        position_ = end;
    }
    admit(receive);
    keep_history();
}

/// @return true if there is no other change before `end`
bool history_walk::read_changes(change_place end, std::size_t& steps, receiver receive) {
    bool is_at_end = true;
    keys_.for_each_change(position_, [&](const change& each) {
        if (each.at >= end) {
            return false;
        }
        if (steps == 0) {
            is_at_end = false;
            return false;
        }
        spend(steps, 1 + each.now.value.size() / bytes_per_step);
        position_ = each.at;
        if (is_between_revisions() && gathered_size_ >= limits_.batch_size) {
            send_gathered(receive);
        }
        admit(receive);
        gather(each, receive);
        ++position_.sub;
        return true;
    });
    return is_at_end;
}

void history_walk::gather(const change& what, receiver receive) {
    matches_.clear();
    index_.find(what.now.key, matches_);
    for (bytes& each : encoded_) {
        each.clear();
    }
    for (watch_group* each : matches_) {
        if (what.type == event_type::put ? each->need.puts : each->need.deletions) {
            add_event(*each, encoded(what, each->need.prev_kv), receive);
        }
    }
    if (gathered_size_ > limits_.gathered_size_max) {
        save_memory();
    }
}

/// The event as all watches with that need get it. Valid until the next change.
bytes_view history_walk::encoded(const change& what, bool with_previous) {
    bytes& into = encoded_[with_previous ? 1 : 0];
    if (into.empty()) {
        const auto previous = with_previous ? keys_.before(what) : std::nullopt;
        append_field(into, events_field, event{what.type, what.now, previous});
    }
    return into;
}

void history_walk::add_event(watch_group& to, bytes_view encoded, receiver receive) {
    if (to.batch == watch_group::no_batch) {
        to.batch = static_cast<std::uint32_t>(gathered_.size());
        gathered_.push_back({&to, {}, {}, {}});
    }
    gathered_events& batch = gathered_[to.batch];
    const std::size_t size_max =
        to.need.fragment ? limits_.message_size_max : limits_.revision_size_max;
    if (!batch.events.empty() && batch.events.size() + encoded.size() > size_max &&
        !send(batch, receive)) {
        return; // all of its watches have left, with the place of an earlier event
    }
    if (batch.events.empty()) {
        batch.first = position_;
    }
    batch.last_revision = position_.revision;
    batch.events += encoded;
    gathered_size_ += encoded.size();
}

void history_walk::send_gathered(receiver receive) {
    for (gathered_events& each : gathered_) {
        if (each.group != nullptr) {
            each.group->batch = watch_group::no_batch;
            if (!each.events.empty()) {
                send(each, receive);
            }
        }
    }
    gathered_.clear();
}

/// Sends the events to all watches of the group.
/// @return false if the group is gone, because none of them had room
bool history_walk::send(gathered_events& batch, receiver receive) {
    const bool is_fragment = batch.last_revision == position_.revision;
    const change_place first = batch.first;
    gathered_size_ -= batch.events.size();
    const event_batch sent{
        std::make_shared<const bytes>(std::exchange(batch.events, {})),
        position_.revision - (is_fragment ? 0 : 1),
        is_fragment};
    std::size_t remaining = 0;
    batch.group->watches.for_each([&](watch& each) {
        if (receive(each, sent)) {
            ++remaining;
        } else {
            displace(each, first);
        }
    });
    return remaining != 0;
}

/// Lets all but one group read this revision again later. Each time one more gets through.
void history_walk::save_memory() {
    bool is_first = true;
    for (const gathered_events& batch : gathered_) {
        if (batch.group == nullptr || batch.events.empty()) {
            continue;
        }
        if (!std::exchange(is_first, false)) {
            const change_place first = batch.first;
            batch.group->watches.for_each([&](watch& each) { displace(each, first); });
        }
    }
}

} // namespace conclave::kv
