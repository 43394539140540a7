/// The leader removes containers and nodes with a time to live.
#include "server/core/zookeeper/service/proposer.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>

namespace conclave::zookeeper {

namespace {

/// One interval's share of what may go in a minute.
std::size_t reaped_at_once(const reaper_settings& settings) {
    const auto interval = static_cast<std::size_t>(settings.check_interval.count());
    constexpr auto minute = static_cast<std::size_t>(std::chrono::milliseconds{60'000}.count());
    const std::size_t share =
        interval < minute ? settings.per_minute_max * interval / minute : settings.per_minute_max;
    return std::max<std::size_t>(share, 1);
}

} // namespace

/// Removes containers and TTL nodes. Many take several ticks.
void proposer::reap_if_due() {
    const rate_limited_log::time_point logged_at{now_.monotonic};
    removals_.summarize(logged_at);
    if (now_.monotonic < reap_due_ || preparing_ || applying_) {
        return;
    }
    const std::int64_t never_used_ms = settings_.reaper.container_never_used.count();
    const std::size_t left_count = reaped_at_once(settings_.reaper) - reaped_count_;
    const std::size_t count_max = std::min(left_count, turns_.limits().connection_steps / 2 + 1);
    const std::vector<bytes> paths = nodes().reapable(steady_wall_ms(), never_used_ms, count_max);
    for (const bytes& path : paths) {
        preparation_.begin(false);
        std::optional<tree::delete_node> removal = preparation_.reap(path);
        if (!removal) {
            preparation_.discard();
            continue;
        }
        removals_.line(logged_at, log_level::info, "container or TTL node removed path={}", path);
        tree_changes what;
        what.changes.emplace_back(*std::move(removal));
        preparation_.accept(state_.shown(host_.propose_own(encode(transaction{{}, std::move(what)}))
        ));
        ++reaped_count_;
    }
    constexpr std::chrono::milliseconds pause{10};
    const bool has_more =
        paths.size() == count_max && reaped_count_ < reaped_at_once(settings_.reaper);
    reap_due_ = now_.monotonic + (has_more ? pause : settings_.reaper.check_interval);
    reaped_count_ = has_more ? reaped_count_ : 0;
}

/// The wall clock at the start plus the time since then. Unlike the wall clock itself it does not
/// jump when an operator sets the time.
std::int64_t proposer::steady_wall_ms() const {
    return started_.wall_ms + (now_.monotonic - started_.monotonic) / std::chrono::milliseconds{1};
}

} // namespace conclave::zookeeper
