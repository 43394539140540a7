#include "server/ports/net/sockets/descriptor_budget.hpp"

#include <algorithm>
#include <iterator>

namespace conclave::net {

namespace {

/// Connections that one search looks at, so that a flood costs little time for each.
constexpr std::size_t search_count_max = 256;

constexpr std::string_view replaced_reason =
    "a new client needs its place; raise the limit of open files or of connections";

} // namespace

descriptor_budget::lease
descriptor_budget::admit(port_id port, const boost::asio::ip::address& from, time_point now) {
    const std::lock_guard lock{mutex_};
    if (unused_.size() + used_.size() >= count_max_) {
        const auto known = sources_.find({port, from});
        if (!try_make_room(known == sources_.end() ? 0 : known->second, now)) {
            return {};
        }
    }
    entry& added = unused_.emplace_back();
    added.source = sources_.try_emplace({port, from}, 0).first;
    ++added.source->second;
    added.accepted = now;
    added.list = &unused_;
    return {shared_from_this(), std::prev(unused_.end())};
}

bool descriptor_budget::try_make_room(std::size_t count_of_source, time_point now) {
    // A few new ones are real clients that arrive together, and must not replace each other.
    constexpr std::size_t small_part = 8;
    if (!unused_.empty() && (unused_.size() > count_max_ / small_part ||
                             now - unused_.front().accepted >= first_request_time)) {
        evict(unused_.begin());
        return true;
    }
    auto greediest = used_.end();
    std::size_t greediest_count = 2 * count_of_source + 1;
    for (std::size_t left = std::min(used_.size(), search_count_max); left > 0; --left) {
        const auto last = std::prev(used_.end());
        if (last->is.load(std::memory_order_relaxed) != activity::busy) {
            evict(last);
            return true;
        }
        if (last->source->second > greediest_count) {
            greediest = last;
            greediest_count = last->source->second;
        }
        used_.splice(used_.begin(), used_, last); // the next search looks at others
    }
    if (greediest == used_.end()) {
        return false;
    }
    evict(greediest);
    return true;
}

bool descriptor_budget::try_evict_silent(port_id port, time_point now) {
    const std::lock_guard lock{mutex_};
    auto each = unused_.begin();
    for (std::size_t left = std::min(unused_.size(), search_count_max); left > 0; --left, ++each) {
        if (each->source->first.first == port && now - each->accepted >= first_request_time &&
            each->is.load(std::memory_order_relaxed) == activity::silent) {
            evict(each);
            return true;
        }
    }
    return false;
}

bool descriptor_budget::must_wait() const {
    const std::lock_guard lock{mutex_};
    return closing_.size() >= closing_count_max;
}

void descriptor_budget::evict(entry_list::iterator which) {
    move(which, closing_);
    if (which->owner != nullptr) {
        which->owner->evict(replaced_reason);
    }
}

void descriptor_budget::move(entry_list::iterator which, entry_list& to) {
    to.splice(to.end(), *which->list, which);
    which->list = &to;
}

// ---- leases ----

void descriptor_budget::lease::set_owner(evictable* owner) {
    if (budget_ == nullptr) {
        return;
    }
    const std::lock_guard lock{budget_->mutex_};
    place_->owner = owner;
    if (owner != nullptr && place_->list == &budget_->closing_) {
        owner->evict(replaced_reason);
    }
}

void descriptor_budget::lease::move_to_used() {
    is_used_ = true;
    if (budget_ == nullptr) {
        return;
    }
    set_busy(true);
    const std::lock_guard lock{budget_->mutex_};
    if (place_->list == &budget_->unused_) {
        move(place_, budget_->used_);
    }
}

void descriptor_budget::lease::release() {
    const std::shared_ptr<descriptor_budget> budget = std::exchange(budget_, nullptr);
    if (budget == nullptr) {
        return;
    }
    const std::lock_guard lock{budget->mutex_};
    if (--place_->source->second == 0) {
        budget->sources_.erase(place_->source);
    }
    place_->list->erase(place_);
}

} // namespace conclave::net
