#include "server/core/tenants/roster.hpp"

namespace conclave::tenants {

/// The longest sleep of a tenant that is in use.
constexpr std::chrono::milliseconds review_interval{1000};

tenant& roster::add(std::unique_ptr<tenant> added) {
    const tenant_id id = added->id();
    entry& placed = entries_[id] = {std::move(added), now_};
    deadlines_.emplace(placed.deadline, id);
    wake(placed);
    return *placed.is;
}

void roster::remove(tenant_id which) {
    const auto gone = entries_.extract(which);
    deadlines_.erase({gone.mapped().deadline, which});
    std::erase(awake_, gone.mapped().is.get());
    host_.turns().set_crowded(false);
}

tenant* roster::find(tenant_id which) const {
    const auto found = entries_.find(which);
    return found == entries_.end() ? nullptr : found->second.is.get();
}

// ---- waking ----

tenant* roster::wake(tenant_id which) {
    const auto found = entries_.find(which);
    if (found == entries_.end()) {
        return nullptr;
    }
    wake(found->second);
    return found->second.is.get();
}

void roster::wake(entry& which) {
    if (!std::exchange(which.is_awake, true)) {
        awake_.push_back(which.is.get());
        which.is->host().turns().set_crowded(is_crowded(which.is->id()));
    }
}

void roster::wake_all() {
    for (auto& [id, each] : entries_) {
        wake(each);
    }
}

std::vector<tenant_id> roster::wake_due() {
    std::vector<tenant_id> due;
    while (!deadlines_.empty() && deadlines_.begin()->first <= now_) {
        entry& next = entries_.at(due.emplace_back(deadlines_.begin()->second));
        wake(next);
        set_deadline(next, time_point::max());
    }
    return due;
}

std::vector<const tenant*> roster::due_soon() const {
    std::vector<const tenant*> found;
    for (const auto& [deadline, id] : deadlines_) {
        if (deadline > now_ + review_interval) {
            break;
        }
        found.push_back(find(id));
    }
    return found;
}

void roster::end_batch() {
    if (empty()) {
        return;
    }
    if (host_.turns().has_worked()) {
        note_use(tenant_id{});
    }
    for (tenant* each : awake_) {
        replica::turn_schedule& turns = each->host().turns();
        if (turns.has_worked()) {
            note_use(each->id());
        }
        turns.end_batch(host_.room().pressure());
        turns.set_crowded(is_crowded(each->id()));
    }
    host_.turns().set_crowded(is_crowded(tenant_id{}));

    const replica::ensemble_place place = host_.place();
    const condition present{
        place.available, place.is_serving(), host_.may_propose(), host_.expiry().is_blocked()};
    if (std::exchange(condition_, present) != present) {
        for (auto& [id, each] : entries_) {
            each.is->is_in_use() ? set_deadline(each, now_) : void();
        }
    }
}

/// A deadline that is too early is left alone, because each sign of life moves it.
void roster::put_idle_to_sleep() {
    std::erase_if(awake_, [this](const tenant* each) {
        entry& own = entries_.at(each->id());
        if (const time_point next = deadline_of(*each); next < own.deadline) {
            set_deadline(own, next);
        }
        own.is_awake = each->is_busy();
        return !own.is_awake;
    });
}

// ---- time ----

void roster::set_deadline(entry& of, time_point next) {
    auto node = deadlines_.extract({of.deadline, of.is->id()});
    node.value().first = of.deadline = next;
    deadlines_.insert(std::move(node));
}

/// The services also review their clients at ticks that they have not asked for.
time_point roster::deadline_of(const tenant& which) const {
    using namespace std::chrono_literals;
    const bool is_healthy = condition_.available == replica::availability::serving;
    time_point next = now_ + (!which.is_in_use() ? 60'000ms : is_healthy ? review_interval : 100ms);
    next = std::min(next, which.host().turns().next_deadline(now_).value_or(next));
    for (const replica::service* each : which.services()) {
        next = each->next_deadline(next);
    }
    return next;
}

time_point roster::next_deadline(time_point latest) const {
    return deadlines_.empty() ? latest : std::min(latest, deadlines_.begin()->first);
}

// ---- neighbors ----

void roster::note_use(tenant_id by) {
    constexpr std::chrono::seconds memory{10};
    if (std::exchange(latest_user_, by) != by) {
        earlier_use_ends_ = latest_use_ends_;
    }
    latest_use_ends_ = now_ + memory;
}

bool roster::is_crowded(tenant_id which) const {
    return now_ < (which == latest_user_ ? earlier_use_ends_ : latest_use_ends_);
}

} // namespace conclave::tenants
