#include "server/core/replica/write_pipeline.hpp"

#include <algorithm>
#include <utility>

#include "conclave/assert.hpp"

namespace conclave::replica {

own_write& write_pipeline::add(own_write&& next) {
    next.request.sequence = draw_sequence();
    newest_of_[next.owner] = next.request.sequence;
    ++unsent_count_;
    change_load(next, 0, load_per_write);
    return writes_.emplace_back(std::move(next));
}

void write_pipeline::resize(own_write& which, std::size_t size) {
    change_load(which, which.size, size);
    size_ += size - which.size;
    which.size = size;
}

void write_pipeline::change_load(const own_write& of, std::size_t before, std::size_t now) {
    if (const tenant_id tenant = of.request.tenant; tenant != tenant_id{}) {
        tenants_load_ += now - before;
        if ((loads_[tenant] += now - before) == 0) {
            loads_.erase(tenant);
        }
    }
}

std::size_t write_pipeline::load_of(tenant_id tenant) const {
    if (tenant == tenant_id{}) {
        return size_ + count() * load_per_write - tenants_load_;
    }
    const auto found = loads_.find(tenant);
    return found == loads_.end() ? 0 : found->second;
}

forward_message write_pipeline::take_message(epoch in, std::uint64_t boot, std::size_t size_max) {
    forward_message message{in, boot, 0, {}};
    if (unsent_count_ < writes_.size()) {
        message.behind = writes_[writes_.size() - unsent_count_ - 1].request.sequence;
    }
    constexpr std::size_t fixed_size = 64; // of a request
    for (std::size_t size = 0; unsent_count_ > 0 && size < size_max; --unsent_count_) {
        own_write& next = next_unsent();
        next.may_be_logged = true;
        next.is_prepared = false;
        size += fixed_size + next.request.body.size() + size_of(next.request.who);
        message.requests.push_back(next.request);
    }
    return message;
}

std::size_t write_pipeline::sent_size() const {
    std::size_t size = 0;
    for (std::size_t index = 0; index < writes_.size() - unsent_count_; ++index) {
        size += writes_[index].size;
    }
    return size;
}

std::size_t write_pipeline::largest_size() const {
    return writes_.empty() ? 0 : std::ranges::max_element(writes_, {}, &own_write::size)->size;
}

void write_pipeline::send_again() {
    for (own_write& each : writes_) {
        each.at = {};
        each.logged = {};
    }
    logged_count_ = 0;
    unsent_count_ = writes_.size();
}

/// Erasing from the middle would cost as much as all writes, so many are erased together.
void write_pipeline::abandon(std::uint64_t sequence) {
    const auto found = std::ranges::lower_bound(writes_, sequence, {}, [](const own_write& each) {
        return each.request.sequence;
    });
    if (found == writes_.end() || found->request.sequence != sequence) {
        return;
    }
    found->client = 0;
    if (!found->may_be_logged && !std::exchange(found->is_abandoned, true)) {
        resize(*found, 0);
        change_load(*found, load_per_write, 0);
        bytes{}.swap(found->request.body);
        if (2 * ++abandoned_count_ > writes_.size()) {
            erase_abandoned();
        }
    }
}

void write_pipeline::erase_abandoned() {
    if (std::exchange(abandoned_count_, 0) != 0) {
        unsent_count_ -= std::erase_if(writes_, [](const auto& each) { return each.is_abandoned; });
    }
}

void write_pipeline::forget_if(function_ref<bool(const own_write&)> is_unawaited) {
    erase_abandoned();
    const std::uint64_t first_unsent =
        has_unsent() ? next_unsent().request.sequence : next_sequence_;
    std::erase_if(writes_, [&](const own_write& each) {
        const bool goes = is_unawaited(each);
        unsent_count_ -= goes && each.request.sequence >= first_unsent ? 1 : 0;
        size_ -= goes ? each.size : 0;
        change_load(each, goes ? load_per_write + each.size : 0, 0);
        return goes;
    });
}

void write_pipeline::note_durable(zxid durable, time_point now) {
    while (logged_count_ < writes_.size()) {
        own_write& next = writes_[logged_count_];
        if (next.at == zxid{} || next.at > durable) {
            return;
        }
        next.logged = now;
        ++logged_count_;
    }
}

own_write write_pipeline::take_committed(std::uint64_t sequence) {
    CONCLAVE_ASSERT(writes_.front().request.sequence == sequence);
    unsent_count_ = std::min(unsent_count_, writes_.size() - 1);
    own_write committed = std::move(writes_.front());
    writes_.pop_front();
    logged_count_ -= logged_count_ != 0 ? 1 : 0;
    size_ -= committed.size;
    change_load(committed, load_per_write + committed.size, 0);
    return committed;
}

} // namespace conclave::replica
