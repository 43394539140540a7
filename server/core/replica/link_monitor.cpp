#include "server/core/replica/link_monitor.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <chrono>
#include <set>

namespace conclave::replica {

namespace {

bool is_busy(const load_report& load) {
    return 2 * load.busy > load.period;
}

} // namespace

/// Writes wait in flight, or in their connections while those have enough in flight.
void link_monitor::on_tick() {
    const time_point now = shared_.now.monotonic;
    const time_point in_flight = writes_.empty() ? time_point{} : now - writes_.oldest().submitted;
    // A follower cannot tell whether a long round trip is the fault of its own link.
    const bool may_blame_leader = !sends_clients_away(shared_.available) ||
                                  shared_.core->link_delay() > shared_.core->grace();
    if (may_blame_leader && shared_.core->leader() != server_id{} &&
        std::max(in_flight, shared_.turns.held_back_time(now)) > shared_.core->grace()) {
        survey_.begin_if_due();
    }
}

void link_monitor::on_arrival(server_id from, std::size_t size, time_point waited) {
    const time_point period = shared_.core->grace() / 2;
    const std::optional<link_rate_message> measured =
        survey_.on_arrival(from, size, waited, period);
    // A starved or busy process reads slowly on any link.
    if (!measured || !shared_.is_serving() || pauses.paused_time() >= period ||
        is_busy(shared_.profile.report(shared_.now.monotonic))) {
        return;
    }
    // The server at which this write is late cannot tell the others, because its probes wait too.
    if (survey_.message_time(from) >= shared_.core->grace()) {
        survey_.begin_if_due();
    }
    if (survey_.is_under_way()) {
        report_link_rate(*measured);
    }
}

void link_monitor::on_padding(server_id from, const padding_message& what) {
    if (const std::optional<link_rate_message> measured = survey_.on_padding(from, what)) {
        report_link_rate(*measured);
    }
}

/// A server that could not be part of a quorum reports nothing, so that no leader makes way for it.
void link_monitor::report_link_rate(const link_rate_message& measured) {
    const server_id leader = shared_.core->leader();
    if (leader == shared_.configured.self) {
        return on_link_rate(shared_.configured.self, measured);
    }
    if (!shared_.core->can_acknowledge()) {
        return;
    }
    const auto send_if_linked = [&](server_id to) {
        if (shared_.link_versions.contains(to)) {
            shared_.send(to, measured);
        }
    };
    send_if_linked(leader);
    // The link to the leader may be full or broken, so the source relays a copy.
    if (measured.source != leader) {
        send_if_linked(measured.source);
    }
}

/// A transfer would first have to send the backlog over the narrow links, so the leader steps down
/// instead. The writes that only it has are sent again to its successor.
void link_monitor::on_link_rate(server_id from, const link_rate_message& measured) {
    if (shared_.core->members().find(from) == nullptr ||
        shared_.core->members().find(measured.source) == nullptr) {
        return;
    }
    if (const server_id leader = shared_.core->leader(); leader != shared_.configured.self) {
        if (measured.source == shared_.configured.self && shared_.link_versions.contains(leader)) {
            shared_.send(leader, relayed_rate_message{from, measured});
        }
        return;
    }
    const time_point now = shared_.now.monotonic;
    std::set<server_id> followers;
    for (const auto& [id, progress] : shared_.core->followers()) {
        followers.insert(id);
    }
    link_rates_.set_followers(std::move(followers));
    link_rates_.note(from, measured, now);
    const std::optional<bottleneck> found =
        link_rates_.find_bottleneck(shared_.core->members(), shared_.configured.self);
    if (!found || now < stepped_down_at_ + step_down_pause_) {
        return;
    }
    // A busy core thread delays the probes too, and would be just as busy at any other leader.
    if (is_busy(shared_.profile.report(now))) {
        return;
    }
    log(log_level::warning,
        "stepping down as the leader, because writes wait for this server's links, which carry {} "
        "kB/s, while the links between other servers carry at least {} kB/s. Check the network of "
        "this server",
        found->own_rate / 1000,
        found->other_rate / 1000);
    // If the measurement misleads every leader, these elections must become rare.
    constexpr std::chrono::seconds pause_min{5};
    constexpr std::chrono::minutes pause_max{30};
    const bool is_repeated = now - stepped_down_at_ < 2 * pause_max;
    step_down_pause_ = std::clamp<time_point>(
        is_repeated ? 3 * step_down_pause_ : pause_min, pause_min, pause_max
    );
    stepped_down_at_ = now;
    link_rates_.clear();
    shared_.core->note_time(now);
    shared_.core->make_way("narrow_links");
    shared_.pending.resets_links =
        true; // the news would wait after entries that take many seconds each
}

} // namespace conclave::replica
