/// Timeouts of things that clients keep alive, and when each would expire.
#pragma once

#include "server/core/replica/instant.hpp"

#include <conclave/assert.hpp>
#include <conclave/types.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>
#include <vector>

namespace conclave::replica {

struct expiry_settings {
    std::chrono::milliseconds tick{3000};
};

struct expiring_state {
    std::chrono::milliseconds timeout{};
    time_point deadline{}; ///< of the bucket that it is in, or was in before it was closing
    bool closing = false;  ///< its end is proposed: a sign of life comes too late
};

/// Sessions, or leases, and when each would expire.
///
/// Deadlines are in buckets: (floor((now + timeout) / tick) + 1) * tick, so a touch that stays in
/// its bucket costs a comparison.
///
/// Invariant: an entry that is not closing is in exactly one bucket, the one of its `deadline`; a
/// closing one is in none, because its end is decided.
/// Owner: a service; core thread only. Decides nothing: expiry is a transaction that the leader
/// proposes for an entry that is due.
template <class Id>
class expiry_table {
public:
    /// `settings.tick` must be positive.
    explicit expiry_table(expiry_settings settings);

    /// Adds an entry that a committed transaction opened, or that the checkpoint held. No effect if
    /// it exists.
    void open(Id id, std::chrono::milliseconds timeout, time_point now);

    /// Removes it; false if there is none.
    bool close(Id id);

    /// Null if there is none. Valid until that entry is closed.
    [[nodiscard]] const expiring_state* find(Id id) const;

    /// Its client showed life at `now`. No effect on one that is closing or gone, nor if a later
    /// sign of life is known already: a touch never brings the deadline nearer.
    void touch(Id id, time_point now);

    /// A client negotiated a new timeout, which counts from `now`. The deadline comes no nearer,
    /// because the client may never learn of a shorter timeout, and relies on the one that it knew
    /// before. No effect on an entry that is closing or gone.
    void renegotiate(Id id, std::chrono::milliseconds timeout, time_point now);

    /// Its end was proposed: touches have no effect from now on. False if it is closing or gone.
    bool mark_closing(Id id);

    /// Every entry gets its full timeout from `now` (a leader starts to serve), and no end is in
    /// flight.
    void restart_all(time_point now);

    /// Lets the entry expire after `left`, if that is sooner. Its next touch counts in full.
    /// Precondition: it exists, and is not closing.
    void shorten(Id id, std::chrono::seconds left, time_point now);

    /// The time that the entry certainly has left, without the rounding of its deadline.
    [[nodiscard]] time_point time_left(const expiring_state& of, time_point now) const {
        return std::max(of.deadline - settings_.tick - now, time_point{});
    }

    /// Entries that are due at `now` and not closing, in order of deadline, then id; at most
    /// `limit`.
    [[nodiscard]] std::vector<Id> due(time_point now, std::size_t limit) const;

    /// When the next bucket is due; nothing without entries that could expire.
    [[nodiscard]] std::optional<time_point> next_deadline() const;

    [[nodiscard]] std::size_t count() const;

    /// Deadline -> ids, ascending, no bucket empty, for `dump`.
    [[nodiscard]] const std::map<time_point, std::set<Id>>& buckets() const;

private:
    using bucket_map = std::map<time_point, std::set<Id>>;

    [[nodiscard]] time_point
    deadline_after(time_point now, std::chrono::milliseconds timeout) const;
    void move(Id id, expiring_state& entry, time_point deadline);
    void leave_bucket(Id id, const expiring_state& entry);

    expiry_settings settings_;
    std::unordered_map<Id, expiring_state> entries_;
    bucket_map buckets_;
};

template <class Id>
expiry_table<Id>::expiry_table(expiry_settings settings) : settings_(settings) {
    CONCLAVE_ASSERT(settings.tick.count() > 0);
}

template <class Id>
void expiry_table<Id>::open(Id id, std::chrono::milliseconds timeout, time_point now) {
    const auto [at, is_new] = entries_.try_emplace(id);
    if (is_new) {
        at->second.timeout = timeout;
        at->second.deadline = deadline_after(now, timeout);
        buckets_[at->second.deadline].insert(id);
    }
}

template <class Id>
bool expiry_table<Id>::close(Id id) {
    const auto at = entries_.find(id);
    if (at == entries_.end()) {
        return false;
    }
    if (!at->second.closing) {
        leave_bucket(id, at->second);
    }
    entries_.erase(at);
    return true;
}

template <class Id>
const expiring_state* expiry_table<Id>::find(Id id) const {
    const auto at = entries_.find(id);
    return at == entries_.end() ? nullptr : &at->second;
}

template <class Id>
void expiry_table<Id>::touch(Id id, time_point now) {
    const auto at = entries_.find(id);
    if (at == entries_.end() || at->second.closing) {
        return;
    }
    const time_point deadline = deadline_after(now, at->second.timeout);
    if (deadline > at->second.deadline) {
        move(id, at->second, deadline);
    }
}

template <class Id>
void expiry_table<Id>::renegotiate(Id id, std::chrono::milliseconds timeout, time_point now) {
    const auto at = entries_.find(id);
    if (at == entries_.end() || at->second.closing) {
        return;
    }
    at->second.timeout = timeout;
    move(id, at->second, std::max(at->second.deadline, deadline_after(now, timeout)));
}

template <class Id>
bool expiry_table<Id>::mark_closing(Id id) {
    const auto at = entries_.find(id);
    if (at == entries_.end() || at->second.closing) {
        return false;
    }
    leave_bucket(id, at->second);
    at->second.closing = true;
    return true;
}

template <class Id>
void expiry_table<Id>::restart_all(time_point now) {
    buckets_.clear();
    for (auto& [id, entry] : entries_) {
        entry.closing = false;
        entry.deadline = deadline_after(now, entry.timeout);
        buckets_[entry.deadline].insert(id);
    }
}

template <class Id>
void expiry_table<Id>::shorten(Id id, std::chrono::seconds left, time_point now) {
    expiring_state& entry = entries_.at(id);
    if (left < std::chrono::floor<std::chrono::seconds>(entry.timeout)) {
        move(id, entry, deadline_after(now, left));
    }
}

template <class Id>
std::vector<Id> expiry_table<Id>::due(time_point now, std::size_t limit) const {
    std::vector<Id> ids;
    for (const auto& [deadline, bucket] : buckets_) {
        if (deadline > now) {
            break;
        }
        for (const Id id : bucket) {
            if (ids.size() == limit) {
                return ids;
            }
            ids.push_back(id);
        }
    }
    return ids;
}

template <class Id>
std::optional<time_point> expiry_table<Id>::next_deadline() const {
    if (buckets_.empty()) {
        return std::nullopt;
    }
    return buckets_.begin()->first;
}

template <class Id>
std::size_t expiry_table<Id>::count() const {
    return entries_.size();
}

template <class Id>
const typename expiry_table<Id>::bucket_map& expiry_table<Id>::buckets() const {
    return buckets_;
}

template <class Id>
time_point
expiry_table<Id>::deadline_after(time_point now, std::chrono::milliseconds timeout) const {
    const time_point tick = settings_.tick;
    return ((now + timeout) / tick + 1) * tick;
}

template <class Id>
void expiry_table<Id>::move(Id id, expiring_state& entry, time_point deadline) {
    const auto from = buckets_.find(entry.deadline);
    buckets_[deadline].insert(from->second.extract(id)); // takes the set's row along: no allocation
    if (from->second.empty()) {
        buckets_.erase(from);
    }
    entry.deadline = deadline;
}

template <class Id>
void expiry_table<Id>::leave_bucket(Id id, const expiring_state& entry) {
    const auto bucket = buckets_.find(entry.deadline);
    bucket->second.erase(id);
    if (bucket->second.empty()) {
        buckets_.erase(bucket);
    }
}

} // namespace conclave::replica
