/// Wall clocks that are wrong: what the times in the history are, and when nodes go that have a
/// time to live.
#include "server/core/zookeeper/tree/node.hpp"
#include "test/simulation/ensemble/world.hpp"

#include <algorithm>

namespace conclave::ensemble {

using std::chrono::hours;
using std::chrono::milliseconds;

/// Somebody sets it: nearly right, wrong by days or years, or to the year in which clocks without a
/// battery begin.
void world::set_wall_clock(server& of) {
    ++reached_.wall_clocks_set;
    if (of.is_flush_due) {
        flush(of); // what it proposed by the clock as it was
    }
    constexpr std::int64_t day_ms = milliseconds{hours{24}}.count();
    const auto off_by = [&](std::int64_t most_ms) {
        const auto range = static_cast<std::uint64_t>(2 * most_ms);
        return static_cast<std::int64_t>(fault_random_.below(range)) - most_ms;
    };
    switch (fault_random_.below(6)) {
    case 0:
        of.wall_ahead_ms = off_by(3 * day_ms);
        break;
    case 1:
        of.wall_ahead_ms = off_by(30 * 365 * day_ms);
        break;
    case 2:
        of.wall_ahead_ms = -wall_at_begin_ms;
        break;
    case 3:
        of.wall_ahead_ms = 0;
        break;
    default:
        of.wall_ahead_ms += off_by(10'000);
    }
    journal_.note('s', of.id.value, "has its clock set, ahead_ms={}", of.wall_ahead_ms);
}

/// When the server saw the newest write of each node that may expire, by its own steady clock.
void world::note_writes(server& of, const committed_entry& what) {
    const auto* const changes =
        what.transaction ? std::get_if<entries::tree_changes>(&what.transaction->what) : nullptr;
    if (changes == nullptr) {
        return;
    }
    const nanoseconds here = clock_of(of).monotonic;
    for (const tree::change& each : changes->changes) {
        if (const auto* created = std::get_if<tree::create_node>(&each)) {
            of.written[created->path] = here;
        } else if (const auto* set = std::get_if<tree::set_data>(&each)) {
            of.written[set->path] = here;
        } else if (const auto* removed = std::get_if<tree::delete_node>(&each)) {
            of.written.erase(removed->path);
        }
    }
}

/// The entries of a leader have the time of its clock, and it removes nodes when they have been
/// there for their whole time.
void world::check_times(const server& of, const std::vector<zab::log_record>& records) const {
    if (!of.running->is_leading()) {
        return;
    }
    const replica::instant here = clock_of(of);
    for (const zab::log_record& record : records) {
        if (record.type != zab::record_type::entry || record.what == nullptr ||
            record.what->kind != zab::entry_kind::application ||
            record.at.in_epoch() != of.running->last_applied().in_epoch()) {
            continue;
        }
        const std::int64_t ahead_ms = record.what->time_ms - here.wall_ms;
        constexpr std::int64_t batch_ms = 1; // between the proposal and now
        if (ahead_ms < -batch_ms || ahead_ms > zab::time_ahead_ms_max) {
            violated(
                "the time of 0x{:x} is {} ms ahead of the clock of its leader {}",
                record.at.value,
                ahead_ms,
                of.id.value
            );
        }
        const auto made = tested_.transaction_in(record.what->body);
        const auto* const changes = made && made->session == session_id{}
                                        ? std::get_if<entries::tree_changes>(&made->what)
                                        : nullptr;
        if (changes != nullptr) {
            check_reaped(of, std::get<tree::delete_node>(changes->changes.front()).path, record.at);
        }
    }
}

/// The proposal at `at` may be that of a deposed leader, whose successors have replaced the node.
void world::check_reaped(const server& by, const bytes& path, zxid at) const {
    const auto seen = by.written.find(path);
    const node_version* const node = history_.node(path, at);
    if (seen == by.written.end() || node == nullptr) {
        return; // it had the node when it started: only the times in it tell how old it is
    }
    const bool is_unused = node->about.cversion == 0;
    const milliseconds lifetime = node->owner != tree::container_owner
                                      ? milliseconds{node->owner & ttl_max_ms}
                                      : (is_unused ? container_never_used : milliseconds{0});
    constexpr milliseconds tolerated{1001}; // the mtime counts if it differs by no more
    const nanoseconds age = clock_of(by).monotonic - seen->second;
    if (age + tolerated < lifetime) {
        violated(
            "I26: server {} removes {} after {} of {} ms",
            by.id.value,
            path,
            age / milliseconds{1},
            lifetime.count()
        );
    }
}

/// All have had their time since clients stopped writing and servers stopped failing.
void world::check_nothing_outlives() const {
    for (const auto& [path, versions] : history_.nodes()) {
        const node_version& newest = versions.back();
        if (newest.exists && newest.owner < 0 && newest.about.num_children == 0) {
            violated("{} is there although its time is over", path);
        }
    }
}

} // namespace conclave::ensemble
