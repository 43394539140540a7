#include "server/tools/from_zookeeper/takeover/inbox.hpp"

namespace conclave::takeover {

namespace {

std::size_t memory_of(const timed_event& one) {
    const auto* const committed = std::get_if<event::committed>(&one.what);
    return sizeof one + (committed == nullptr ? 0 : committed->transaction.size());
}

} // namespace

void inbox::post(timed_event next) {
    {
        const std::lock_guard lock{mutex_};
        size_ += memory_of(next);
        events_.push_back(std::move(next));
    }
    filled_.notify_one();
}

std::optional<timed_event> inbox::take(std::chrono::milliseconds timeout) {
    std::unique_lock lock{mutex_};
    if (!filled_.wait_for(lock, timeout, [&] { return !events_.empty(); })) {
        return std::nullopt;
    }
    timed_event next = std::move(events_.front());
    events_.pop_front();
    size_ -= memory_of(next);
    return next;
}

void inbox::clear() {
    const std::lock_guard lock{mutex_};
    events_.clear();
    size_ = 0;
}

std::size_t inbox::size() const {
    const std::lock_guard lock{mutex_};
    return size_;
}

} // namespace conclave::takeover
