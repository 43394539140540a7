#include "server/daemon/progress_reporter.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/daemon/wall_clock.hpp"

#include <fmt/format.h>

#include <utility>

namespace conclave {

namespace {

constexpr std::chrono::milliseconds state_report_interval{500};

std::string status_text(start_report::state state, const admin::ensemble_health& health) {
    using enum start_report::state;
    const bool has_own_fault = health.first_with(admin::probe_effect::out_of_service) != nullptr;
    std::string text = state == serving       ? "serving"
                       : state == catching_up ? "catching up with the leader"
                       : has_own_fault        ? "not serving"
                                              : "waiting for the other servers";
    if (health.level != admin::health_level::ok) {
        text += fmt::format("; {}: {}", name_of(health.level), health.answer);
    }
    return text;
}

} // namespace

void progress_reporter::start(member_observer observer, std::function<void()> stop_server) {
    observer_ = std::move(observer);
    stop_server_ = std::move(stop_server);
    report_after(observer_ ? std::chrono::milliseconds{} : state_report_interval);
}

void progress_reporter::report_after(std::chrono::milliseconds pause) {
    timer_.expires_after(pause);
    timer_.async_wait([this](const boost::system::error_code& error) {
        if (error || is_stopping_) {
            return;
        }
        if (!observer_) {
            report_state();
            return report_after(state_report_interval);
        }
        const std::optional<std::chrono::milliseconds> next = observer_(current_view());
        next ? report_after(*next) : stop_server_();
    });
}

start_report::state progress_reporter::state_of(const admin::ensemble_health& health) const {
    using enum start_report::state;
    if (replica_.is_serving() && !replica::sends_clients_away(replica_.current_availability())) {
        return awaits_vote() ? waiting : serving;
    }
    // A witness or a server with a stalled disk may never catch up, so its start must end like one
    // without a leader.
    const bool is_lagging = replica_.is_serving() &&
                            replica_.current_availability() == replica::availability::catching_up;
    return is_lagging || health.level != admin::health_level::failing ? catching_up : waiting;
}

void progress_reporter::report_state() {
    const auto time = std::chrono::steady_clock::now();
    const replica::instant now{time.time_since_epoch(), wall_clock_ms()};
    if (!replica_.is_serving()) {
        leadership_log_.look(admin::leadership_of(view_, now));
    }
    const admin::ensemble_health health = view_.health_now(now);
    const start_report::state state = state_of(health);
    notify_systemd(
        status_line_.update(status_text(state, health), time) + start_report_.update(state, time)
    );
}

member_view progress_reporter::current_view() const {
    member_view now{
        replica_.members_in_force(),
        replica_.etcd().is_published(),
        replica_.is_serving(),
        peers_->is_dropped(),
        awaits_vote(),
        replica_.current_ensemble_status().role == zab::role::following_syncing};
    for (const net::peer_status& each : peers_->status()) {
        if (each.link) {
            now.linked.push_back(each.id);
        }
    }
    now.bootstrap_obstacles = admin::obstacles_to_bootstrap(replica_.election());
    const replica::instant time{
        std::chrono::steady_clock::now().time_since_epoch(), wall_clock_ms()};
    const admin::ensemble_health health = view_.health_now(time);
    now.status = status_text(state_of(health), health);
    now.member_problems = health.member_problems();
    now.reaches_voting_quorum =
        now.has_leader || admin::leadership_of(view_, time).reaches_voting_quorum;
    return now;
}

/// Scripts stop the next server as soon as this one is ready, so its vote must count by then.
bool progress_reporter::awaits_vote() const {
    const zab::member* const own = replica_.members_in_force().find(settings_.self);
    return peers_ != nullptr && own != nullptr &&
           (own->is_voter ? own->storage != settings_.storage : replica::awaits_vote(*own));
}

} // namespace conclave
