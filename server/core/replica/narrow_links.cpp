/// A leader whose links carry less than its clients write makes way for a follower with better
/// links (zab 2.12).
#include "server/core/replica/replica.hpp"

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
void replica::survey_links_if_late() {
    const time_point now = now_.monotonic;
    const time_point in_flight = writes_.empty() ? time_point{} : now - writes_.oldest().submitted;
    // A follower cannot tell whether a long round trip is the fault of its own link.
    const bool may_blame_leader =
        !sends_clients_away(current_availability()) || core_->link_delay() > core_->grace();
    if (may_blame_leader && core_->leader() != server_id{} &&
        std::max(in_flight, turns_.held_back_time(now)) > core_->grace()) {
        survey_.begin_if_due();
    }
}

void replica::measure_arrival(server_id from, std::size_t size, time_point waited) {
    const time_point period = core_->grace() / 2;
    const std::optional<link_rate_message> full = survey_.on_arrival(from, size, waited, period);
    // A starved or busy process reads slowly on any link.
    if (!full || !is_serving() || pauses_.paused_time() >= period ||
        is_busy(profile_.report(now_.monotonic))) {
        return;
    }
    // The server at which this write is late cannot tell the others, because its probes wait too.
    if (survey_.message_time(from) >= core_->grace()) {
        survey_.begin_if_due();
    }
    if (survey_.is_under_way()) {
        report_link_rate(*full);
    }
}

/// A server that could not be part of a quorum reports nothing, so that no leader makes way for it.
void replica::report_link_rate(const link_rate_message& measured) {
    const server_id leader = core_->leader();
    if (leader == self()) {
        return on_link_rate(self(), measured);
    }
    if (!core_->can_acknowledge()) {
        return;
    }
    const auto send_if_linked = [&](server_id to) {
        if (link_versions_.contains(to)) {
            port_.send(to, encode_message(measured));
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
void replica::on_link_rate(server_id from, const link_rate_message& measured) {
    if (members().find(from) == nullptr || members().find(measured.source) == nullptr) {
        return;
    }
    if (const server_id leader = core_->leader(); leader != self()) {
        if (measured.source == self() && link_versions_.contains(leader)) {
            port_.send(leader, encode_message(relayed_rate_message{from, measured}));
        }
        return;
    }
    const time_point now = now_.monotonic;
    std::set<server_id> followers;
    for (const auto& [id, progress] : core_->followers()) {
        followers.insert(id);
    }
    link_rates_.set_followers(std::move(followers));
    link_rates_.note(from, measured, now);
    const std::optional<bottleneck> found = link_rates_.find_bottleneck(members(), self());
    if (!found || now < stepped_down_at_ + step_down_pause_) {
        return;
    }
    // A busy core thread delays the probes too, and would be just as busy at any other leader.
    if (is_busy(profile_.report(now))) {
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
    core_->note_time(now);
    core_->make_way("narrow_links");
    pending_.resets_links = true; // the news would wait after entries that take many seconds each
}

} // namespace conclave::replica
