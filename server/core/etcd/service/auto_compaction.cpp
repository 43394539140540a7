#include "server/core/etcd/service/auto_compaction.hpp"

#include <algorithm>
#include <utility>

namespace conclave::etcd {

auto_compaction::auto_compaction(const key_settings& settings)
    : kept_count_(settings.compaction_revision_count) {
    if (settings.compaction_revision_count > 0) {
        interval_ = std::chrono::minutes{5};
    } else {
        interval_ = replica::time_point{settings.compaction_period} / samples_per_period;
    }
}

void auto_compaction::sample(std::int64_t revision, replica::time_point now) {
    if (interval_ == replica::time_point{} || now < due_) {
        return;
    }
    const bool is_first = std::exchange(due_, now + interval_) == replica::time_point{};
    if (kept_count_ != 0) {
        wanted_ = is_first ? 0 : revision - kept_count_;
        return;
    }
    samples_.push_back(revision);
    if (samples_.size() > samples_per_period) {
        wanted_ = samples_.front();
        samples_.pop_front();
    }
}

std::optional<std::int64_t> auto_compaction::take_due(std::int64_t compacted) {
    if (wanted_ <= std::max(compacted, proposed_)) {
        return std::nullopt;
    }
    proposed_ = wanted_;
    return wanted_;
}

std::optional<replica::time_point> auto_compaction::next_deadline() const {
    return interval_ == replica::time_point{} ? std::nullopt : std::optional{due_};
}

} // namespace conclave::etcd
