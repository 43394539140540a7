/// Opens, resumes and expires sessions, and knows where each one lives.
#pragma once

#include "server/core/zookeeper/service/service_context.hpp"
#include "server/core/zookeeper/service/write_notes.hpp"
#include "server/core/zookeeper/sessions/handshake_queue.hpp"
#include "server/core/zookeeper/sessions/session_directory.hpp"
#include "server/core/zookeeper/sessions/session_table.hpp"
#include "server/core/zookeeper/sessions/session_touches.hpp"

#include <map>

namespace conclave::zookeeper {

class request_flow;
class budget_delays;

/// Owner: the service; core thread only.
class session_keeper : private service_context {
public:
    session_keeper(const service_context& shared, request_flow& requests, budget_delays& delays)
        : service_context(shared), requests_(requests), delays_(delays) {
        state_.for_each_session([&](session_id id, std::int32_t timeout_ms) {
            sessions_.open(id, std::chrono::milliseconds{timeout_ms}, now_.monotonic);
        });
    }

    void on_handshake(connection& from, bytes_view frame, time_point arrived, bool may_wait = true);
    void resume_held_handshakes();
    void resume_awaited_sessions();
    void establish(connection& with, session_id session, zxid owned_since);
    [[nodiscard]] bool serves_clients() const;
    void before_new_contact(replica::new_contact why);
    void after_resending(replica::new_contact why);
    void refuse_to_write(connection& from, const request_header& header, turn at);
    [[nodiscard]] bool on_message(server_id from, bytes_view frame);
    void note_activity(connection& at);
    void end_wait_for_earlier_writes(connection& of);
    [[nodiscard]] bool try_begin_opening(const replica::write_request& asked);
    [[nodiscard]] bool is_at_its_place(const replica::write_request& asked);
    [[nodiscard]] bool take_barrier(std::uint64_t token, bool is_confirmed);
    [[nodiscard]] errc check_session(const replica::write_request& asked);
    void follow_sessions(const action& what);
    void leave_moved_session(const transaction& what, zxid at);
    void resume_awaited_writes();
    void review_sessions();
    [[nodiscard]] time_point next_session_deadline(time_point latest) const;
    void close_connection_of(session_id closed, connection_id except);
    bool end_session(session_id which, instant now);

    [[nodiscard]] const session::session_table& sessions() const { return sessions_; }

    [[nodiscard]] bool is_read_only() const { return is_read_only_; }

    [[nodiscard]] double drop_probability() const { return throttle_.drop_probability(); }

    void expect_handshake(connection_id from) {
        handshakes_.expect(from, now_.monotonic + settings_.limits.handshake_timeout);
    }

    /// A follower may ask for the end of a session before this server has applied its opening.
    void mark_closing(session_id which) {
        sessions_.mark_closing(which);
        directory_.mark_closing(which);
    }

    void forget_places() { directory_.clear(); }

    /// True if a connection waits until more of the history is applied.
    [[nodiscard]] bool awaits_entries() const {
        return !resumed_.empty() || handshakes_.awaits_entries();
    }

private:
    [[nodiscard]] bool
    hold_handshake(connection& from, const connect_request& request, bytes_view frame);
    session_id draw_session();
    [[nodiscard]] bool knows_password(const connect_request& request) const;
    [[nodiscard]] bool knows_local_password(const connect_request& request) const;
    void open_session_for(connection& from, std::int32_t timeout_ms, time_point arrived);
    void
    resume_session_for(connection& from, const connect_request& request, std::int32_t timeout_ms);
    void resume(connection& with, session_id session, zxid owned_since);
    void replace_connection_of(session_id session);
    void ask_leader_about_session(const connection& from);
    void begin_session(connection& with, zxid owned_since);
    void await_session(const connection& by, zxid owned_since);
    void refuse_session(connection& from);
    void close_silent_handshakes();
    void leave_moved_sessions();
    void replay_held_frames();
    void close_abandoned_connections();
    void close_sessions();
    void enter_read_only_if_due();
    void leave_read_only();
    void open_local_session(connection& from, std::int32_t timeout_ms);
    void
    resume_local_session(connection& from, const connect_request& request, std::int32_t timeout_ms);
    void expire_local_sessions();
    void report_touches();
    void on_touched(server_id from, const touch_message& what);
    void on_revalidate(server_id from, const revalidate_message& what);
    void confirm_unknown_session(session_directory::question asked);
    void answer_unknown_session(const session_directory::question& asked, bool is_confirmed);
    void take_session(session_id session, session_place by, std::int32_t timeout_ms);
    void on_revalidated(const revalidate_answer& what);
    void await_earlier_writes(connection& of);
    void on_declined(server_id from, const revalidate_answer& what);
    void presume_alive(connection& at);
    void touch_all_sessions();
    void ask_again_about_sessions();
    [[nodiscard]] bool may_leave_unread() const;
    void expire_sessions();
    void force_end(session_id which, session_id as);
    void touch_unread_sessions();

    request_flow& requests_;
    budget_delays& delays_;
    handshake_queue handshakes_;
    connection_throttle throttle_{settings_.connection_throttle, server_.boot};
    session::session_table sessions_{{settings_.tick}};
    session::session_table local_sessions_{{settings_.tick}}; ///< of read-only mode
    session_id next_session_ = settings_.first_session;
    bool is_read_only_ = false;
    session_touches touches_;
    time_point touch_due_{}; ///< when sessions that are not read count as alive again
    /// Resumed sessions whose requests wait until that zxid is applied.
    std::multimap<zxid, connection_id> resumed_;
    session_directory directory_;
    rate_limited_log expiries_ = rate_limited_log::for_routine("sessions expired");
};

} // namespace conclave::zookeeper
