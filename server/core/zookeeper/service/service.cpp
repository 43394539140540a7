#include "server/core/zookeeper/service/service.hpp"

#include "server/core/zookeeper/service/frames.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace conclave::zookeeper {

service::service(
    settings configured,
    rows::write_buffer& rows,
    replica::host& host,
    key_budget_receiver key_budgets,
    std::function<bool()> are_keys_closed
)
    : settings_(std::move(configured))
    , host_(host)
    , state_(rows, server_.fresh_hash_seed, settings_.started_wall_ms)
    , statistics_(context())
    , logins_(context(), statistics_, requests_)
    , keeper_(context(), requests_, delays_)
    , requests_(context(), events_, statistics_, logins_, keeper_, delays_)
    , delays_(context(), std::move(key_budgets), events_, statistics_, keeper_, requests_)
    , proposer_(context(), statistics_, keeper_, std::move(are_keys_closed)) {}

service_context service::context() {
    return {
        *this, settings_, host_, state_, applying_, changed_at_, clients_, counters_, complaints_};
}

// ---- connections ----

connection_id service::on_connect(peer_address peer, instant now) {
    const connection_id id = draw_connection_id();
    on_connect(id, std::move(peer), now);
    return id;
}

void service::on_connect(connection_id id, peer_address peer, instant now) {
    host_.begin_input(now);
    ++counters_.connections_opened;
    connection& added = clients_.add(id, std::move(peer), now);
    added.account.requester = rows::zookeeper_requester(id.value);
    added.account.take_turn = [this, &added] {
        requests_.take_turn(added);
    };
    keeper_.expect_handshake(id);
}

void service::on_disconnect(connection_id gone) {
    connection* const closed = clients_.find(gone);
    if (closed == nullptr) {
        return;
    }
    events_.forget(*closed);
    requests_.end_long_read(*closed);
    delays_.close_if_asked(*closed);
    delays_.forget_delayed(gone);
    if (clients_.of_session(closed->session) == closed) {
        statistics_.observed().note_departure(*closed, now_.wall_ms);
    }
    requests_.drop_waiting(*closed, 0);
    turns_.close(closed->account);
    clients_.remove(*closed);
}

void service::on_frame(connection_id from, bytes_view frame, instant now, time_point arrived) {
    host_.begin_input(now);
    arrived = arrived == time_point{} ? now.monotonic : std::min(arrived, now.monotonic);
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
            statistics_.sample(*sender, {}, true);
        }
        keeper_.on_handshake(*sender, frame, arrived);
    } else if (sender->phase == connection_phase::catching_up || (!host_.place().is_serving() && !sender->is_local)) {
        sender->held_frames.emplace_back(frame);
    } else {
        requests_.on_request(*sender, frame, arrived);
    }
}

void service::grant(connection_id to, identity proved) {
    if (connection* const granted = clients_.find(to)) {
        granted->is_of_operator = granted->is_of_operator || proved.scheme == "super";
        granted->who.push_back(std::move(proved));
    }
}

void service::take_outputs(std::vector<client_output>& frames, std::vector<login_token>& logins) {
    statistics_.note_handed_over();
    reply_size_before_ = counters_.response_bytes;
    clients_.take_output(frames);
    std::ranges::move(logins_.take_tokens(), std::back_inserter(logins));
}

std::optional<std::vector<bytes>> service::take_revocations() {
    if (!std::exchange(have_revocations_changed_, false)) {
        return std::nullopt;
    }
    std::vector<bytes> fingerprints;
    nodes().for_each_child(access::revocations_path, [&](bytes_view name) {
        fingerprints.emplace_back(name);
        return true;
    });
    return fingerprints;
}

// ---- calls of the replica ----

void service::on_start() {
    proposer_.start_reaping();
    delays_.load_budgets();
}

bytes service::describe() const {
    return fmt::format(" sessions={} nodes={}", keeper_.sessions().count(), nodes().node_count());
}

void service::end_batch() {
    events_.end_batch();
    if (host_.room().accepts(replica::work::queued_write)) {
        requests_.continue_stalled();
    }
}

void service::on_tick() {
    complaints_.summarize(std::chrono::steady_clock::time_point{now_.monotonic});
    keeper_.review_sessions();
}

time_point service::next_deadline(time_point latest) const {
    return keeper_.next_session_deadline(
        delays_.next_release(host_.may_propose() ? std::min(latest, proposer_.reap_due()) : latest)
    );
}

void service::on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) {
    if (!keeper_.take_barrier(token, is_confirmed)) {
        requests_.answer_sync(token, connection_id{subject});
    }
}

void service::on_leadership_ended() {
    proposer_.forget_proposals();
    keeper_.forget_places();
}

void service::before_resending(replica::new_contact why) {
    if (why == replica::new_contact::epoch) {
        proposer_.cancel_preparation();
    }
    keeper_.before_new_contact(why);
}

// ---- operators ----

void service::begin_stop() {
    for (const connection_id id : clients_.ids()) {
        requests_.close_after_accepted_writes(*clients_.find(id));
    }
}

void service::reset_statistics() {
    counters_ = {};
    reply_size_before_ = counters_.response_bytes;
    statistics_.observed().reset();
}

void service::reset_connection_statistics() {
    clients_.for_each([](connection& each) {
        const std::int64_t established = each.statistics.established_wall_ms;
        each.statistics = {};
        each.statistics.established_wall_ms = established;
    });
}

const char* service::mode() const {
    if (keeper_.is_read_only()) {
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
    current.sequence_number_max = sequences_.highest();
    current.watch_count = static_cast<std::int64_t>(events_.watches().watch_count());
    current.watched_path_count = static_cast<std::int64_t>(events_.watches().path_count());
    current.watcher_count = static_cast<std::int64_t>(events_.watches().watcher_count());
    current.session_count = static_cast<std::int64_t>(keeper_.sessions().count());
    current.connection_count = static_cast<std::int64_t>(clients_.size());
    current.outstanding = requests_.waiting_count();
    current.connection_drop_probability = keeper_.drop_probability();
    return current;
}

bool service::has_work() const {
    return events_.has_work() || proposer_.has_to_release() || delays_.has_due();
}

bool service::is_waiting() const {
    return applying_ || requests_.waiting_count() != 0 || delays_.has_delayed() ||
           keeper_.awaits_entries();
}

void service::work() {
    delays_.release_delayed();
    if (proposer_.has_to_release()) {
        proposer_.release_pending();
    }
    events_.work();
}

bool service::takes(const replica::forwarded_request& request) const {
    return request.type < entries::first_order_type;
}

bytes_view
service::on_frames(connection_id from, bytes_view frames, instant now, time_point arrived) {
    // A request of forty bytes may ask for a megabyte.
    constexpr std::int64_t reply_size_per_batch_max = std::int64_t{4} << 20;
    std::size_t warm_count = 0;
    for (bytes_view rest = frames; !rest.empty(); frames = rest, --warm_count) {
        const bytes_view frame = take_frame(rest);
        if (counters_.response_bytes - reply_size_before_ >= reply_size_per_batch_max ||
            !wants_frame(from, frame)) {
            break;
        }
        if (warm_count == 0) {
            warm_count = frames.size();
            connection* const sender =
                nodes().wants_prefetch(rest.empty() ? 1 : rows::prefetch_count_max)
                    ? clients_.find(from)
                    : nullptr;
            std::array<bytes_view, rows::prefetch_count_max> group{frame};
            std::size_t count = 1;
            for (bytes_view ahead = rest;
                 sender != nullptr && count < group.size() && !ahead.empty();) {
                group.at(count++) = take_frame(ahead);
            }
            if (sender != nullptr &&
                (warm_count = requests_.count_warm(*sender, {group.data(), count})) == 0) {
                break;
            }
        }
        on_frame(from, frame, now, arrived);
    }
    return frames;
}

} // namespace conclave::zookeeper
