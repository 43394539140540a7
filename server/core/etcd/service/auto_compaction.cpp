#include "server/core/etcd/service/auto_compaction.hpp"

namespace conclave::etcd {

auto_compaction::auto_compaction(const key_settings& settings)
    : kept_count_(settings.compaction_revision_count) {
    if (settings.compaction_revision_count > 0) {
        interval_ = std::chrono::minutes{5};
    } else {
        interval_ = replica::time_point{settings.compaction_period} / samples_per_period;
    }
}

void auto_compaction::restart(replica::time_point now) {
    due_ = now + interval_;
    samples_.clear();
}

std::optional<std::int64_t>
auto_compaction::on_tick(std::int64_t revision, replica::time_point now) {
    if (interval_ == replica::time_point{} || now < due_) {
        return std::nullopt;
    }
    due_ = now + interval_;
    std::int64_t wanted = revision - kept_count_;
    if (kept_count_ == 0) {
        samples_.push_back(revision);
        if (samples_.size() <= samples_per_period) {
            return std::nullopt;
        }
        wanted = samples_.front();
        samples_.pop_front();
    }
    if (wanted <= compacted_) {
        return std::nullopt;
    }
    compacted_ = wanted;
    return wanted;
}

std::optional<replica::time_point> auto_compaction::next_deadline() const {
    return interval_ == replica::time_point{} ? std::nullopt : std::optional{due_};
}

} // namespace conclave::etcd
