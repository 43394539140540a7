#include "server/core/zookeeper/service/service.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::zookeeper {

service::service(
    settings configured,
    rows::write_buffer& rows,
    replica::host& host,
    upgrade_mark mark,
    key_budget_receiver key_budgets
)
    : settings_(std::move(configured))
    , host_(host)
    , upgrade_mark_(std::move(mark))
    , state_(rows, server_.fresh_hash_seed, settings_.started_wall_ms)
    , throttle_(settings_.connection_throttle, server_.boot)
    , sessions_({settings_.tick})
    , local_sessions_({settings_.tick})
    , next_session_(settings_.first_session)
    , key_budgets_(std::move(key_budgets))
    , preparation_(state_.nodes(), settings_.preparation)
    , observations_(settings_.slow_request_threshold) {
    state_.for_each_session([&](session_id id, std::int32_t timeout_ms) {
        sessions_.open(id, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
    });
}

// ---- connections ----

connection_id service::on_connect(peer_address peer, instant now) {
    host_.begin_input(now);
    ++counters_.connections_opened;
    const connection_id id = clients_.add(std::move(peer), now).id;
    handshakes_.expect(id, now.monotonic + settings_.limits.handshake_timeout);
    return id;
}

void service::on_disconnect(connection_id gone) {
    const connection* const closed = clients_.find(gone);
    if (closed == nullptr) {
        return;
    }
    waiting_count_ -= static_cast<std::int64_t>(closed->waiting.size());
    drop_watches(gone);
    end_long_read(gone);
    close_if_asked(*closed);
    forget_delayed(gone);
    if (clients_.of_session(closed->session) == closed) {
        observations_.note_departure(*closed, now_.wall_ms);
    }
    clients_.remove(*closed);
}

void service::on_frame(connection_id from, bytes_view frame, instant now, time_point arrived) {
    host_.begin_input(now);
    frame_arrived_ = arrived == time_point{} ? now.monotonic : std::min(arrived, now.monotonic);
    connection* sender = clients_.find(from);
    if (sender == nullptr || sender->phase == connection_phase::closing) {
        return;
    }
    ++counters_.packets_received;
    counters_.request_bytes += static_cast<std::int64_t>(frame.size());
    ++sender->statistics.received;
    if (sender->phase == connection_phase::awaiting_handshake) {
        constexpr std::size_t handshake_steps = 30;
        if (profile_.count(handshake_steps)) {
            sample(*sender, {}, true);
        }
        on_handshake(*sender, frame);
    } else if (sender->phase == connection_phase::catching_up || (!host_.place().is_serving() && !sender->is_local)) {
        sender->held_frames.emplace_back(frame);
    } else {
        on_request(*sender, frame);
    }
    host_.end_input();
}

void service::grant(connection_id to, identity proved) {
    if (connection* const granted = clients_.find(to)) {
        granted->is_of_operator = granted->is_of_operator || proved.scheme == "super";
        granted->who.push_back(std::move(proved));
    }
}

void service::take_outputs(std::vector<client_output>& frames, std::vector<login_token>& logins) {
    note_handed_over();
    clients_.take_output(frames);
    logins = std::exchange(logins_, {});
}

// ---- calls of the replica ----

void service::on_start() {
    started_ = now_;
    reap_due_ = now_.monotonic + settings_.reaper.check_interval;
    load_budgets();
}

void service::save() {
    state_.save();
}

rows::digest service::digest() const {
    return nodes().current_digest();
}

bytes service::describe() const {
    return fmt::format(" sessions={} nodes={}", sessions_.count(), nodes().node_count());
}

void service::before_sending() {
    resume_awaited_sessions();
}

void service::after_sending() {
    resume_held_handshakes();
}

/// Continues with the connections whose next request was a write that had to wait for room in the
/// log.
void service::end_batch() {
    if (host_.lacks_log_room()) {
        return;
    }
    for (const connection_id id : std::exchange(stalled_, {})) {
        if (connection* waiting = clients_.find(id)) {
            drain(*waiting);
        }
    }
}

// ---- operators ----

void service::begin_stop() {
    for (const connection_id id : clients_.ids()) {
        close_after_accepted_writes(*clients_.find(id));
    }
}

bool service::end_session(session_id which, instant now) {
    host_.begin_input(now);
    if (!host_.may_propose() || !sessions_.mark_closing(which)) {
        return false;
    }
    log(log_level::info, "session ended by an operator id=0x{:x}", which.value);
    force_end(which, which);
    host_.end_input();
    return true;
}

void service::reset_statistics() {
    counters_ = {};
    observations_.reset();
}

void service::reset_connection_statistics() {
    clients_.for_each([](connection& each) {
        const std::int64_t established = each.statistics.established_wall_ms;
        each.statistics = {};
        each.statistics.established_wall_ms = established;
    });
}

bool service::serves_clients() const {
    const replica::ensemble_place place = host_.place();
    return place.is_serving() && (settings_.leader_serves || !place.is_leading || place.is_alone);
}

const char* service::mode() const {
    if (is_read_only_) {
        return "read-only";
    }
    if (host_.place().is_alone) {
        return "standalone";
    }
    if (host_.place().is_leading) {
        return "leader";
    }
    return host_.members().is_voter(server_.self) ? "follower" : "observer";
}

bytes service::configuration_text() const {
    const std::optional<tree::node_view> node = state_.nodes().find("/zookeeper/config");
    return node && node->data ? bytes{*node->data} : bytes{};
}

void service::for_each_connection(function_ref<void(const connection&)> visit) const {
    for (const connection_id id : clients_.ids()) {
        visit(*clients_.find(id));
    }
}

status service::current_status() const {
    status current;
    current.node_count = state_.nodes().node_count();
    current.ephemeral_count = state_.nodes().ephemeral_count();
    current.data_size = state_.nodes().data_size();
    current.watch_count = static_cast<std::int64_t>(watches_.watch_count());
    current.watched_path_count = static_cast<std::int64_t>(watches_.path_count());
    current.watcher_count = static_cast<std::int64_t>(watches_.watcher_count());
    current.session_count = static_cast<std::int64_t>(sessions_.count());
    current.connection_count = static_cast<std::int64_t>(clients_.size());
    current.outstanding = waiting_count_;
    current.connection_drop_probability = throttle_.drop_probability();
    return current;
}

} // namespace conclave::zookeeper
