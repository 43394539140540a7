#include "server/core/zookeeper/service/watch_events.hpp"

#include "server/core/rows/steps.hpp"
#include "server/core/zookeeper/tree/reach.hpp"

#include <conclave/log_line.hpp>

namespace conclave::zookeeper {

std::size_t watch_events::trigger(zxid at, event_type type, bytes_view path, bytes_view acl) {
    const std::size_t index = present_.all.size();
    std::size_t steps = 0;
    watches_.trigger(type, path, [&](session::watcher_id watcher) {
        ++steps;
        connection* const to = clients_.find(watcher);
        if (to == nullptr || to->close_after_output) {
            return;
        }
        if (present_.all.size() == index) {
            entry_events::event& added = present_.all.emplace_back();
            append_watch_event(added.frame, at, type, path);
            added.acl = acl.empty() ? bytes_view{} : *present_.acls.emplace(acl).first;
            added.type = type;
            added.path_size = path.size();
            ++counters_.watched_changes[static_cast<std::size_t>(type)];
            present_.size += added.frame.size() + acl.size();
        }
        queue_size_ -= to->events.own_size();
        if (to->events.mark(index)) {
            notified_.push_back(to->id);
        }
        queue_size_ += to->events.own_size();
    });
    return steps;
}

/// @return the steps
std::size_t watch_events::write(connection& to, const entry_events::event& next, bytes& into) {
    const access::reach needed = next.type == event_type::children_changed
                                     ? access::reach::reading
                                     : access::reach::existence;
    if (tree::reach_of(nodes_, next.path(), to.who, access_) >= needed &&
        tree::is_allowed(next.acl, permission::read, to.who, access_)) {
        into += next.frame;
        counters_.watch_bytes += static_cast<std::int64_t>(next.frame.size());
        ++counters_.packets_sent;
        ++counters_.watch_events[static_cast<std::size_t>(next.type)];
        ++to.statistics.sent;
        clients_.mark_output(to);
    }
    return tree::steps_of_acl(next.acl) + tree::steps_of_reach(to.who, access_) +
           next.frame.size() / rows::sent_bytes_per_step;
}

/// Writing a few events takes no longer than queueing them.
void watch_events::end_entry() {
    if (notified_.empty()) {
        return;
    }
    std::size_t& steps = turns_.applying_steps();
    const std::size_t cost = present_.size / 256;
    std::vector<connection*> queued;
    for (const connection_id id : notified_) {
        connection* const to = clients_.find(id);
        if (to == nullptr || to->close_after_output) {
            continue;
        }
        if (!to->events.empty() || cost > steps) {
            queued.push_back(to);
            continue;
        }
        rows::spend(steps, cost);
        queue_size_ -= to->events.own_size();
        to->events.write_marked(present_, to->outbox, [&](const auto& next, bytes& into) {
            static_cast<void>(write(*to, next, into));
            return true;
        });
    }
    const auto shared = queued.empty() ? nullptr : share_present();
    for (connection* const to : queued) {
        queue_size_ -= to->events.own_size();
        to->events.queue_marked(shared, to->outbox);
        queue_size_ += to->events.own_size();
        turns_.await_turn(to->account);
    }
    notified_.clear();
    present_.all.clear();
    present_.acls.clear();
    present_.size = 0;
}

/// One entry alone never exceeds the limit, so watchers that read get all of its events.
std::shared_ptr<const entry_events> watch_events::share_present() {
    const std::size_t size = std::min(sizeof present_ + 1024 + present_.size, size_max_ / 4);
    *shared_size_ += size;
    return {
        new entry_events{std::move(present_)},
        [sum = shared_size_, size](const entry_events* unused) {
            *sum -= size;
            delete unused;
        }};
}

void watch_events::take_turn(connection& of) {
    constexpr std::size_t unconfirmed_size_max = std::size_t{128} << 10U;
    if (of.events.empty() || of.awaits_room) {
        return;
    }
    queue_size_ -= of.events.own_size();
    of.events.work(of.outbox, [&](const auto& next, bytes& into) {
        turns_.spend(of.account, 1 + write(of, next, into));
        of.awaits_room = of.unconfirmed_size + into.size() >= unconfirmed_size_max;
        return !of.awaits_room && turns_.allowance(of.account) != 0;
    });
    queue_size_ += of.events.own_size();
    clients_.mark_output(of);
    if (!of.events.empty() && !of.awaits_room) {
        turns_.await_turn(of.account);
    }
}

void watch_events::forget(connection& gone) {
    queue_size_ -= std::exchange(gone.events, {}).own_size();
    if (std::size_t steps = turns_.limits().light_steps; !watches_.drop(gone.id, steps)) {
        dropped_.push_back(gone.id);
    }
}

void watch_events::work() {
    std::size_t steps = turns_.limits().connection_steps;
    watches_.continue_count(steps);
    while (!dropped_.empty() && watches_.drop(dropped_.back(), steps)) {
        dropped_.pop_back();
    }
}

/// Watches that are being dropped count as free.
std::size_t watch_events::size() const {
    std::size_t sum = watches_.size() + queue_size_ + *shared_size_;
    for (auto each = dropped_.begin(); each != dropped_.end() && sum > size_max_; ++each) {
        rows::spend(sum, watches_.size_of(*each));
    }
    return sum;
}

void watch_events::end_batch() {
    while (size() > size_max_) {
        connection* largest = nullptr;
        std::pair<std::size_t, connection_id> most{};
        clients_.for_each([&](connection& each) {
            const bool has_lost = each.close_after_output && each.events.own_size() == 0;
            const std::pair held{
                watches_.size_of(each.id) + each.events.own_size() + each.events.kept_size(),
                each.id};
            if (!has_lost && held.first != 0 && held > most) {
                most = held;
                largest = &each;
            }
        });
        if (largest == nullptr) {
            return;
        }
        log(log_level::warning,
            "connection closed peer={}:{} reason=\"watches and unread events take too much memory, "
            "and this client has most\" size_bytes={} limit_bytes={}. Set fewer watches, or give "
            "the server more memory",
            largest->peer.ip,
            largest->peer.port,
            most.first,
            size_max_);
        largest->outbox.clear(); // its replies must not overtake the events
        forget(*largest);
        clients_.close_after_output(*largest);
    }
}

} // namespace conclave::zookeeper
