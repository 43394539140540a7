/// Statistics and audit events of the service. Nothing here has an influence on what it does.
#include "server/core/zookeeper/service/statistics.hpp"

#include "server/core/zookeeper/service/audit.hpp"
#include "server/core/zookeeper/service/request_path.hpp"

#include <utility>

namespace conclave::zookeeper {

namespace {

/// Of a failed write there is the request, unless this server is alone.
bytes path_of(const action& what, const replica::forwarded_request& request) {
    const bytes_view path = first_path_of(what);
    return bytes{path.empty() ? path_of_request(type_of(request), request.body) : path};
}

} // namespace

void request_statistics::sample(connection& by, bytes_view path, bool is_change) {
    const bytes address = text_of(by.peer);
    profile_.add(
        {false, address, by.session, path, is_change},
        std::exchange(by.account.unsampled_count, 0),
        now_.monotonic
    );
}

void request_statistics::sample_write(
    server_id origin, const replica::own_write* own, session_id session, bytes_view path
) {
    if (connection* const by =
            own != nullptr ? clients_.find(connection_id{own->client}) : nullptr) {
        return sample(*by, path, true);
    }
    const bytes address = fmt::format("server {}", origin.value);
    profile_.add({false, address, session, path, true}, 0, now_.monotonic);
}

void request_statistics::note_applied(
    const replica::own_write& request, const unfinished_entry& applied
) {
    const time_point begun = applied.begun;
    if (request.client == 0) {
        return;
    }
    const write_notes& notes = notes_of(request);
    const time_point ended = server_.stopwatch_time(now_);
    const time_point logged = std::max(request.logged, request.submitted);
    stage_times took{};
    took[index_of(stage::decode)] = notes.decoding;
    took[index_of(stage::queue)] = between(notes.arrived + notes.decoding, request.submitted);
    took[index_of(stage::prepare)] = request.preparing;
    took[index_of(stage::log)] = between(request.submitted + request.preparing, logged);
    took[index_of(stage::replicate)] = between(logged, begun);
    took[index_of(stage::apply)] = between(begun, ended);
    for (std::size_t index = 0; index < index_of(stage::reply); ++index) {
        counters_.stages[index].add(took[index]);
    }
    counters_.commit_time.add(between(request.submitted, begun));
    written_reply reply{ended, 0};
    const auto total = between(notes.arrived, ended);
    if (observations_.is_slow(total)) {
        const connection* const from = clients_.find(connection_id{request.client});
        observations_.note_slow(
            {now_.wall_ms,
             request.request.session,
             from == nullptr ? bytes{} : text_of(from->peer),
             type_of(request.request),
             path_of(applied.what.what, request.request),
             xid{},
             applied.at,
             total,
             took}
        );
        reply.slow_number = observations_.slow_count();
    }
    unsent_replies_.push_back(reply);
}

void request_statistics::note_read(
    const connection& from,
    const request_header& header,
    bytes_view body,
    turn at,
    std::size_t reply_size
) {
    const bytes_view path = path_of_request(header.type, body);
    observations_.note_read_reply(path, reply_size);
    const auto total = between(at.arrived, now_.monotonic);
    if (!observations_.is_slow(total)) {
        return;
    }
    stage_times took{};
    took[index_of(stage::decode)] = at.decoding;
    took[index_of(stage::queue)] = total - at.decoding;
    observations_.note_slow(
        {now_.wall_ms,
         from.session,
         text_of(from.peer),
         header.type,
         bytes{path},
         header.id,
         zxid{},
         total,
         took}
    );
}

/// The replies of a batch leave together.
void request_statistics::note_handed_over() {
    if (unsent_replies_.empty()) {
        return;
    }
    const time_point now = server_.stopwatch_time(now_);
    for (const written_reply& each : unsent_replies_) {
        const auto took = between(each.at, now);
        counters_.stages[index_of(stage::reply)].add(took);
        if (each.slow_number != 0) {
            observations_.complete_slow(each.slow_number, took);
        }
    }
    unsent_replies_.clear();
}

/// Before it is applied: what the session owns is gone then.
void request_statistics::note_session_end(
    const transaction& what, zxid at, const session::session_table& sessions
) {
    const auto* const close = std::get_if<close_session>(&what.what);
    const session::session_state* const state =
        close == nullptr ? nullptr : sessions.find(close->id);
    if (state == nullptr || !host_.place().has_started) {
        return;
    }
    ended_session ended;
    ended.id = close->id;
    ended.how = what.session == session_id{} ? session_end::expired : session_end::closed;
    ended.wall_ms = now_.wall_ms;
    ended.at = at;
    ended.timeout = state->timeout;
    // Other followers do not receive the client's messages, so they never move the deadline.
    if (host_.place().is_leading || clients_.of_session(close->id) != nullptr) {
        ended.silent = std::chrono::duration_cast<std::chrono::milliseconds>(
            std::max(time_point{}, now_.monotonic - (state->deadline - state->timeout))
        );
    }
    const std::set<bytes>& ephemerals = nodes().ephemerals_of(close->id);
    ended.ephemeral_count = ephemerals.size();
    for (const bytes& path : ephemerals) {
        if (ended.ephemerals.size() == observations::ephemerals_kept) {
            break;
        }
        ended.ephemerals.push_back(path.substr(0, observations::path_size_max));
    }
    observations_.note_end(std::move(ended), clients_.of_session(close->id));
}

/// The node was deleted, perhaps by the end of its session.
void request_statistics::audit_ephemeral(bytes_view path) {
    const auto* const close =
        applying_ ? std::get_if<close_session>(&applying_->what.what) : nullptr;
    if (close != nullptr && host_.place().has_started) {
        audit_event removed;
        removed.operation = "ephemeralZNodeDeletionOnSessionCloseOrExpire";
        removed.session = close->id;
        removed.path = path;
        host_.audit(std::move(removed));
    }
}

void request_statistics::audit(const replica::own_write& request, const write_result& outcome) {
    write_notes& notes = notes_of(request);
    if (notes.is_resumption) {
        return;
    }
    for (audit_event& each :
         audit_of_outcome(std::move(notes.audited), type_of(request.request), outcome)) {
        each.session = request.request.session;
        each.who = request.request.who;
        host_.audit(std::move(each));
    }
}

void request_statistics::audit_login(const connection& by, bool succeeded) {
    if (server_.is_audited) {
        audit_event login;
        login.operation = "addAuth";
        login.session = by.session;
        login.who = by.who;
        login.succeeded = succeeded;
        host_.audit(std::move(login));
    }
}

namespace {

void note_latency(
    std::int64_t latency_ms,
    std::int64_t& count,
    std::int64_t& least,
    std::int64_t& most,
    std::int64_t& sum
) {
    least = count == 0 ? latency_ms : std::min(least, latency_ms);
    most = std::max(most, latency_ms);
    sum += latency_ms;
    ++count;
}

} // namespace

void request_statistics::note_reply(
    connection& to, const request_header& header, time_point arrived, std::size_t size
) {
    const std::int64_t latency_ms = (now_.monotonic - arrived) / std::chrono::milliseconds{1};
    connection_statistics& own = to.statistics;
    ++own.sent;
    own.last_operation = header.type;
    if (header.id >= xid{}) { // pings and the like do not show in `cons`
        own.last_xid = header.id;
    }
    own.last_zxid = newest_zxid();
    own.last_response_ms = now_.monotonic / std::chrono::milliseconds{1};
    own.latency_ms_last = latency_ms;
    note_latency(
        latency_ms, own.latency_count, own.latency_ms_min, own.latency_ms_max, own.latency_ms_sum
    );
    counters& all = counters_;
    note_latency(
        latency_ms, all.latency_count, all.latency_ms_min, all.latency_ms_max, all.latency_ms_sum
    );
    const auto took =
        std::chrono::duration_cast<std::chrono::microseconds>(now_.monotonic - arrived);
    (is_write(header.type) ? all.update_latency : all.read_latency).add(took);
    const auto reply_size = static_cast<std::int64_t>(size);
    ++all.packets_sent;
    all.response_bytes += reply_size;
    all.response_size_last = reply_size;
    all.response_size_min =
        all.response_size_min < 0 ? reply_size : std::min(all.response_size_min, reply_size);
    all.response_size_max = std::max(all.response_size_max, reply_size);
    clients_.mark_output(to);
}

} // namespace conclave::zookeeper
