/// The service for ZooKeeper clients: their connections, sessions, znodes and watches.
///
/// Promises about order (zookeeper-protocol 3.2), each kept in one place:
/// - requests of a connection take effect and are answered in the order they came
/// (`request_queue`);
/// - a watch event is in the outbox before every reply that shows the changed state
/// (`apply`);
/// - a write is answered only after it is durable on a quorum (the replica hands out nothing
/// earlier).
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/zookeeper/service/login_port.hpp"
#include "server/core/zookeeper/service/long_reads.hpp"
#include "server/core/zookeeper/service/observations.hpp"
#include "server/core/zookeeper/service/settings.hpp"
#include "server/core/zookeeper/service/status.hpp"
#include "server/core/zookeeper/service/write_notes.hpp"
#include "server/core/zookeeper/service/znode_state.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"
#include "server/core/zookeeper/sessions/handshake_queue.hpp"
#include "server/core/zookeeper/sessions/session_directory.hpp"
#include "server/core/zookeeper/sessions/session_table.hpp"
#include "server/core/zookeeper/sessions/session_touches.hpp"
#include "server/core/zookeeper/sessions/watch_table.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/rate_limited_log.hpp>

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <vector>

namespace conclave::zookeeper {

/// Release 0.1.0 refuses data and peers that have this mark. It is an entry of the other service.
struct upgrade_mark {
    std::function<bool()> is_set; ///< or proposed by this leader
    std::function<void()> propose;
};

/// Gets the budget of a prefix of keys, which is kept in a quota node like that of a path.
using key_budget_receiver = std::function<void(bytes_view prefix, const replica::budget_limits&)>;

/// Core thread only.
class service final : public replica::service, private tree::change_listener {
public:
    /// `rows` and `host` must outlive this. @throws rows::corrupt_state if a row is damaged
    service(
        settings configured,
        rows::write_buffer& rows,
        replica::host& host,
        upgrade_mark mark,
        key_budget_receiver key_budgets = {}
    );

    // ---- inputs from the network ----

    /// A client connected. Frames of it go to `on_frame`, its end to `on_disconnect`.
    connection_id on_connect(peer_address peer, instant now);

    /// Takes one whole frame, without its length. No effect for a connection that is being closed.
    /// `arrived`: when its bytes were read; 0: now.
    void on_frame(connection_id from, bytes_view frame, instant now, time_point arrived = {});

    /// The connection is gone; also to be called after `client_output::close` was carried out.
    void on_disconnect(connection_id gone);

    /// False while no more frames of this connection should be read, because it has had its turn or
    /// too much of it waits. Ask again after each `take_outputs`.
    [[nodiscard]] bool wants_input(connection_id from) const { return wants_frame(from, {}); }

    /// The same for its next frame, which is known. A write may have to wait where a read need not.
    [[nodiscard]] bool wants_frame(connection_id from, bytes_view frame) const;

    /// Announces these frames, which may be malformed: `rows::table_reader::prefetch` of their
    /// nodes.
    [[nodiscard]] rows::key_marks
    prefetch(connection_id from, std::span<const bytes_view> frames) const;

    /// The disk has read some of the rows that a prefetch has found missing.
    void on_rows_fetched();

    /// Continues with requests that were held back because enough replies waited to be sent
    /// (`client_output::has_more`): those replies are on their way.
    void go_on(connection_id with, instant now);

    /// Gives a connection an identity that its owner vouches for. No effect once it is gone.
    void grant(connection_id to, identity proved);

    /// Answers a token of `take_outputs`, once. No effect if its connection is gone.
    void on_login(connection_id of, const sasl::outcome& checked, instant now);

    /// The client has shown a certificate, which was verified, of the holder with that name.
    void on_certificate(connection_id from, bytes subject);

    /// Appends the frames for clients, and the tokens whose check `on_login` must report.
    void take_outputs(std::vector<client_output>& frames, std::vector<login_token>& logins);

    // ---- commands of operators ----

    /// Closes each connection after the reply to its last accepted write. Requests that get no
    /// reply were not executed. The owner must not give it new connections.
    void begin_stop();

    /// Ends a session as if its client had closed it; a leader alone can. @return false if there is
    /// none, it is ending, or this server does not lead.
    bool end_session(session_id which, instant now);

    void reset_statistics();
    void reset_connection_statistics();

    // ---- queries ----

    /// Clients of the ensemble's sessions are answered here: it serves, and is no leader that is
    /// to be left alone.
    [[nodiscard]] bool serves_clients() const;

    /// There is no leader, and clients that ask for it may read what was applied last.
    [[nodiscard]] bool is_read_only() const { return is_read_only_; }

    /// "standalone", "leader", "follower", "observer" or "read-only", as ZooKeeper names
    /// them.
    [[nodiscard]] const char* mode() const;

    /// True if a client without any identity may change the members.
    [[nodiscard]] bool lets_anyone_reconfigure() const;

    [[nodiscard]] status current_status() const;

    [[nodiscard]] const counters& statistics() const { return counters_; }

    [[nodiscard]] const observations& observed() const { return observations_; }

    void for_each_connection(function_ref<void(const connection&)> visit) const;

    /// Ascending.
    [[nodiscard]] std::vector<connection_id> connection_ids() const { return clients_.ids(); }

    /// Null if it is gone. Valid until the next input.
    [[nodiscard]] const connection* find_connection(connection_id id) const {
        return clients_.find(id);
    }

    /// The connection that the session is bound to here; null if there is none. Valid as above.
    [[nodiscard]] const connection* connection_of(session_id session) const {
        return clients_.of_session(session);
    }

    /// The node /zookeeper/config, empty if there is none.
    [[nodiscard]] bytes configuration_text() const;

    [[nodiscard]] const tree::tree& nodes() const { return state_.nodes(); }

    [[nodiscard]] const session::session_table& sessions() const { return sessions_; }

    [[nodiscard]] const session::watch_table& watches() const { return watches_; }

    [[nodiscard]] const replica::prefix_budgets& budgets() const { return budgets_; }

private:
    /// The circumstances in which a request is carried out.
    struct turn {
        time_point arrived{};
        latency_histogram::duration decoding{}; ///< from there until the core looked at it
        bool is_first = false;                  ///< it waited, and everything before it is answered
        bool is_resumption = false;             ///< see `write_notes`
    };

    /// A reply that has not been handed to the network.
    struct written_reply {
        time_point at{};
        std::uint64_t slow_number = 0; ///< if it is that of a slow request
    };

    /// The entry that is being applied. Between two batches, a part of it may show in the tree.
    struct unfinished_entry {
        zxid at;
        entries::transaction what;
        std::vector<opcode> operations{}; ///< of an own multi: the type of each result
        time_point begun{};
        entry_progress progress{};
        bool is_long = false;       ///< it has taken more than one batch
        std::size_t steps = 0;      ///< that are left in this batch
        std::size_t step_count = 0; ///< that it has taken
    };

    /// The requests of a connection from the first one on that a budget has delayed.
    struct delayed_requests {
        connection_id of;
        time_point due{};       ///< when the first one is looked at again
        time_point served_at{}; ///< when the last one has passed
        std::deque<bytes> frames{};
        std::size_t size = 0;          ///< bytes of memory
        bool awaits_replies = false;   ///< to the requests before the first one
        bool is_first_counted = false; ///< as delayed
    };

    // service.cpp
    void on_start() override;
    void save() override;
    [[nodiscard]] rows::digest digest() const override;
    [[nodiscard]] bytes describe() const override;
    void before_sending() override;
    void after_sending() override;
    void end_batch() override;

    // timers.cpp
    void on_tick() override;
    void propose_due() override;
    [[nodiscard]] time_point next_deadline(time_point latest) const override;
    void expire_sessions();
    [[nodiscard]] bool may_leave_unread() const;
    void force_end(session_id which, session_id as);
    void reap_if_due();
    [[nodiscard]] std::int64_t steady_wall_ms() const;

    // handshake.cpp
    void on_handshake(connection& from, bytes_view frame, bool may_wait = true);
    void open_session_for(connection& from, std::int32_t timeout_ms);
    void
    resume_session_for(connection& from, const connect_request& request, std::int32_t timeout_ms);
    [[nodiscard]] session_id draw_session();
    [[nodiscard]] bool knows_password(const connect_request& request) const;
    [[nodiscard]] bool knows_local_password(const connect_request& request) const;
    bool hold_handshake(connection& from, const connect_request& request, bytes_view frame);
    void resume_held_handshakes();
    void begin_session(connection& with, zxid owned_since);
    void await_session(const connection& by, zxid owned_since);
    void resume_awaited_sessions();
    void establish(connection& with, session_id session, zxid owned_since);
    void replace_connection_of(session_id session);
    void resume(connection& with, session_id session, zxid owned_since);
    void refuse_session(connection& from);
    void close_silent_handshakes();
    void ask_leader_about_session(const connection& from);

    // read_only.cpp
    void enter_read_only_if_due();
    void leave_read_only();
    void open_local_session(connection& from, std::int32_t timeout_ms);
    void
    resume_local_session(connection& from, const connect_request& request, std::int32_t timeout_ms);
    void refuse_to_write(connection& from, const request_header& header, turn at);
    void expire_local_sessions();

    // authentication.cpp
    void authenticate(connection& from, const request_header& header, bytes_view body, turn at);
    [[nodiscard]] bool add_identity(connection& to, const auth_request& request);
    [[nodiscard]] bool satisfies_enforced_authentication(const connection& from) const;

    // sasl_logins.cpp
    void submit_token(connection& from, const request_header& header, bytes_view body, turn at);
    void accept_login(connection& of, const bytes& name);
    void
    reject_login(connection& of, const request_header& header, turn at, std::string_view reason);

    // requests.cpp
    void on_request(connection& from, bytes_view frame);
    void take_request(connection& from, const request_header& header, bytes_view frame);
    void defer(connection& of, const request_header& header, bytes_view frame, turn at);
    void perform(connection& from, const request_header& header, bytes_view body, turn at);
    void answer_read(connection& from, const request_header& header, bytes_view body, turn at);
    void reply_to_read(
        connection& from, const request_header& header, bytes_view body, turn at, long_read* found
    );
    [[nodiscard]] read_context context_for(const connection& reader);
    void submit_write(connection& from, const request_header& header, bytes_view body, turn at);
    void submit_sync(connection& from, const request_header& header, bytes_view body, turn at);
    void on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) override;
    [[nodiscard]] bool refuses_write(opcode type, bytes_view body) const;
    std::uint64_t submit(connection& from, opcode type, bytes_view body, turn at);
    void enqueue(connection& of, waiting_request request, turn at);
    void answer(connection& to, const request_header& header, turn at, const reply_header& reply);
    void answer_in_turn(connection& to, const request_header& header, turn at, bytes reply);
    void answer_waiting(connection& to, std::uint64_t sequence, bytes reply);
    void drain(connection& of);
    void drop_waiting(connection& of, std::size_t kept);

    // turns.cpp
    [[nodiscard]] bool has_work() const override;
    void work() override;
    [[nodiscard]] bool can_take(const connection& from, bytes_view frame) const;
    void touch_unread_sessions();
    [[nodiscard]] bool may_read_now(opcode type, bytes_view body) const;
    [[nodiscard]] std::size_t allowance_of(const connection& which) const;
    void spend(connection& by, std::size_t steps, opcode type, bytes_view body);
    void await_turn(connection& of);
    void await_rows(connection& of);
    void give_turns();
    void take_turn(connection& of);
    [[nodiscard]] bool work_on(connection& of, long_read& read, opcode type, bytes_view body);
    void continue_read(connection& of);
    [[nodiscard]] bool lacks_memory_for(connection_id of, const long_read& read) const;
    void end_long_read(connection_id of);
    [[nodiscard]] bool finish_reads_before(const replica::own_write* own);
    void drop_watches(connection_id gone);

    // budgets.cpp
    void load_budgets();
    void follow_quota(bytes_view prefix);
    [[nodiscard]] replica::prefix_budgets::claim claim_of(opcode type, bytes_view body);
    [[nodiscard]] bool try_delay(connection& from, const request_header& header, bytes_view frame);
    [[nodiscard]] time_point latest_service(const delayed_requests& of) const;
    [[nodiscard]] bool may_release(const delayed_requests& which) const;
    [[nodiscard]] bool try_release(delayed_requests& which);
    void release_delayed();
    void close_if_asked(const connection& gone);
    void forget_delayed(connection_id of);

    // proposals.cpp
    [[nodiscard]] bool takes(const replica::forwarded_request& request) const override;
    [[nodiscard]] bool prepare(const replica::write_request& asked) override;
    [[nodiscard]] std::optional<prepared_write>
    prepare_transaction(const replica::write_request& asked);
    void propose(const replica::write_request& asked, prepared_write prepared);
    void cancel_preparation();
    [[nodiscard]] bool may_keep_way_back();
    [[nodiscard]] errc check_session(const replica::write_request& asked);

    // apply.cpp
    [[nodiscard]] bool takes(const zab::entry& committed) const override;
    void expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const override;
    [[nodiscard]] bool advance(const zab::entry& committed, replica::own_write* own) override;
    void apply(const zab::entry& committed, replica::own_write* own) override;
    void begin_entry(const zab::entry& committed, replica::own_write* own);
    [[nodiscard]] bool continue_entry(const zab::entry& committed, std::size_t steps);
    void on_applied() override;
    void send_events();
    void release_pending();
    void set_time_of_nodes();
    void follow_sessions(const entries::action& what);
    void leave_moved_session(const entries::transaction& what, zxid at);
    void complete(const replica::own_write& request, const unfinished_entry& applied);
    void close_connection_of(session_id closed, connection_id except);
    void on_event(event_type type, bytes_view path, bytes_view acl) override;
    [[nodiscard]] write_result tolerate(const misfit& found, zxid at) const;

    // reconfig.cpp
    [[nodiscard]] bool changes_members(const replica::forwarded_request& request) const override;
    [[nodiscard]] result<zab::membership> check_reconfig(const replica::write_request& asked);
    void show_members(const zab::entry& committed, bytes_view text) override;
    void on_members_changed(replica::own_write& own) override;

    // leader_changes.cpp
    void on_leadership_ended() override;
    void before_resending(replica::new_contact why) override;
    void after_resending(replica::new_contact why) override;
    void leave_moved_sessions();
    void replay_held_frames();
    void close_abandoned_connections();
    void close_sessions();
    void close_after_accepted_writes(connection& which);

    // session_moves.cpp
    [[nodiscard]] bool on_message(server_id from, bytes_view frame) override;
    void await_earlier_writes(connection& of);
    void end_wait_for_earlier_writes(connection& of);
    void ask_again_about_sessions();
    void touch_all_sessions();
    void note_activity(connection& at);
    void report_touches();
    void on_touched(server_id from, const touch_message& what);
    void on_revalidate(server_id from, const revalidate_message& what);
    void confirm_unknown_session(session_directory::question asked);
    void answer_unknown_session(const session_directory::question& asked, bool is_confirmed);
    void on_revalidated(const revalidate_answer& what);
    void on_declined(server_id from, const revalidate_answer& what);
    void take_session(session_id session, session_place by, std::int32_t timeout_ms);

    // statistics.cpp
    void
    note_reply(connection& to, const request_header& header, time_point arrived, std::size_t size);
    void note_applied(const replica::own_write& request, const unfinished_entry& applied);
    void sample(connection& by, bytes_view path, bool is_change);
    void sample_write(
        server_id origin, const replica::own_write* own, session_id session, bytes_view path
    );
    void audit_ephemeral(bytes_view path);
    void note_read(const connection& from, const request_header& header, bytes_view body, turn at);
    void note_handed_over();
    void note_session_end(const entries::transaction& what, zxid at);
    void audit(const replica::own_write& request, const write_result& outcome);
    void audit_login(const connection& by, bool succeeded);

    template <class... Arguments>
    void complain(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
        complaints_.line(
            std::chrono::steady_clock::time_point{now_.monotonic},
            log_level::info,
            format,
            std::forward<Arguments>(arguments)...
        );
    }

    template <class Message>
    void send(server_id to, const Message& what) {
        host_.send(to, replica::encode_message(what));
    }

    [[nodiscard]] zxid last_applied() const { return history_.last_applied().at; }

    const settings settings_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    const replica::applied_history& history_ = host_.history();
    const instant& now_ = host_.time_of_input();
    replica::turn_schedule& turns_ = host_.turns();
    replica::load_profile& profile_ = host_.profile();
    upgrade_mark upgrade_mark_;
    znode_state state_;
    std::optional<unfinished_entry> applying_;
    std::vector<connection_id> notified_; ///< those with `held_events`
    zxid changed_at_;                     ///< of the newest entry of this service, finished or not

    // Clients and their sessions.
    client_table clients_{server_.boot};
    handshake_queue handshakes_;
    connection_throttle throttle_;
    session::session_table sessions_;
    session::session_table local_sessions_; ///< of read-only mode
    session::watch_table watches_;
    session_id next_session_;
    bool is_read_only_ = false;

    // Requests on their way.
    time_point frame_arrived_{}; ///< of the frame that is being worked on
    session_touches touches_;
    time_point touch_due_{};         ///< when sessions that are not read count as alive again
    std::int64_t waiting_count_ = 0; ///< requests that are not answered yet
    /// Resumed sessions whose requests wait until that zxid is applied.
    std::multimap<zxid, connection_id> resumed_;
    std::vector<connection_id> stalled_; ///< the write whose turn it is waits for room in the log
    std::vector<login_token> logins_;

    // Work that waits for its turn.
    std::vector<connection_id> awaiting_turn_; ///< in the order of their turns
    std::vector<connection_id> awaiting_rows_; ///< they join those with the next report of the disk
    std::map<connection_id, std::unique_ptr<long_read>> long_reads_;
    connection_id holder_; ///< the entries of this service wait for its long read; 0: none
    const connection* borrower_ = nullptr; ///< works with the steps of the entry that waits for it
    std::vector<connection_id> dropped_;   ///< gone, except for some of their watches

    // Budgets.
    replica::prefix_budgets budgets_{replica::prefix_budgets::names::paths};
    key_budget_receiver key_budgets_;
    std::list<delayed_requests> delayed_; ///< the one that was served last is last
    std::unordered_map<connection_id, std::list<delayed_requests>::iterator> delayed_places_;

    // As the leader of this epoch.
    tree::preparation preparation_;
    std::optional<long_preparation> preparing_;
    bool has_to_release_ = false; ///< `preparation_` holds nodes of applied entries
    session_directory directory_;
    time_point reap_due_{};
    std::size_t reaped_count_ = 0; ///< since that was due

    // Statistics.
    instant started_;
    counters counters_;
    observations observations_;
    std::vector<written_reply> unsent_replies_;
    rate_limited_log complaints_; ///< lines that clients can cause as often as they like
};

} // namespace conclave::zookeeper
