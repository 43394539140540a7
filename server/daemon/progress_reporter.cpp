#include "server/daemon/progress_reporter.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/daemon/wall_clock.hpp"

#include <utility>

namespace conclave {

namespace {

constexpr std::chrono::milliseconds state_report_interval{500};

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

void progress_reporter::report_state() {
    using enum start_report::state;
    const auto time = std::chrono::steady_clock::now();
    start_report::state state = awaits_vote() ? waiting : serving;
    if (!replica_.is_serving()) {
        const admin::leadership_facts facts =
            admin::leadership_of(view_, {time.time_since_epoch(), wall_clock_ms()});
        leadership_log_.look(facts);
        // A witness never catches up, so its start must end like one without a leader.
        state = facts.ensemble.leader == server_id{} || facts.is_witness ? waiting : catching_up;
    }
    notify_systemd(start_report_.update(state, time));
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
    return now;
}

/// Scripts stop the next server as soon as this one is ready, so its vote must count by then.
bool progress_reporter::awaits_vote() const {
    const zab::member* const own = replica_.members_in_force().find(settings_.self);
    return peers_ != nullptr && own != nullptr &&
           (own->is_voter ? own->storage != settings_.storage : replica::awaits_vote(*own));
}

} // namespace conclave
