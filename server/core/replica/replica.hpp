/// The deterministic server: everything between the sockets and the disk.
///
/// Inputs are calls (`on_...`); what they cause is collected and taken with `take_outputs`. No
/// socket, file, thread or clock is touched: time comes with each input, randomness with the
/// settings, so the order of inputs fully determines the outputs and a run can be replayed.
///
/// It orders inputs, applies committed entries and collects outputs. The state that this takes
/// lives in classes with an invariant each: `applied_state`, `write_pipeline`, `session_directory`,
/// ...
///
/// Promises about order (zookeeper-protocol 3.2), each kept in one place:
/// - requests of a connection take effect and are answered in the order they came
/// (`request_queue`);
/// - a watch event is in the outbox before every reply that shows the changed state
/// (`apply`);
/// - a write is answered only after it is durable on a quorum (`zab::core` hands out nothing
/// earlier).
#pragma once

#include "server/core/applied_state.hpp"
#include "server/core/entries/transaction.hpp"
#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/service/key_calls.hpp"
#include "server/core/etcd/service/key_quota.hpp"
#include "server/core/outputs.hpp"
#include "server/core/replica/checkpoint_schedule.hpp"
#include "server/core/replica/configured_members.hpp"
#include "server/core/replica/disk_room.hpp"
#include "server/core/replica/divergence_detector.hpp"
#include "server/core/replica/forwarded_writes.hpp"
#include "server/core/replica/input_stall.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/replica/session_expiry.hpp"
#include "server/core/replica/settings.hpp"
#include "server/core/replica/snapshot_transfers.hpp"
#include "server/core/replica/status.hpp"
#include "server/core/replica/sync_requests.hpp"
#include "server/core/replica/write_pipeline.hpp"
#include "server/core/zab/core.hpp"
#include "server/core/zookeeper/service/observations.hpp"
#include "server/core/zookeeper/service/writes.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"
#include "server/core/zookeeper/sessions/handshake_queue.hpp"
#include "server/core/zookeeper/sessions/session_directory.hpp"
#include "server/core/zookeeper/sessions/session_table.hpp"
#include "server/core/zookeeper/sessions/session_touches.hpp"
#include "server/core/zookeeper/sessions/watch_table.hpp"
#include "server/core/zookeeper/tree/preparation.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include <conclave/rate_limited_log.hpp>

#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "conclave/function_ref.hpp"

namespace conclave::replica {

/// Core thread only.
class replica final : private tree::change_listener, private call_host {
public:
    /// Opens the state of the checkpoint that `base` reads.
    /// @throws rows::corrupt_state if a row of it is damaged
    replica(settings configured, rows::table_reader& base);
    ~replica() override;
    replica(const replica&) = delete;
    replica& operator=(const replica&) = delete;

    // ---- start ----

    /// One record of the log, in order. @return a sentence if it contradicts what came before: do
    /// not start then.
    [[nodiscard]] result<void, std::string> recover(const zab::log_record& record);

    /// All records were given: look for a leader, that is, with a single server, become one.
    /// @throws std::runtime_error with a sentence for the operator if the data are another server's
    void start(instant now);

    // ---- inputs from the network ----

    /// A client connected. Frames of it go to `on_frame`, its end to `on_disconnect`.
    connection_id on_connect(peer_address peer, instant now);

    /// Takes one whole frame, without its length. No effect for a connection that is being closed.
    /// `arrived`: when its bytes were read; 0: now.
    void on_frame(connection_id from, bytes_view frame, instant now, time_point arrived = {});

    /// The connection is gone; also to be called after `client_output::close` was carried out.
    void on_disconnect(connection_id gone);

    /// False while no more frames of this connection should be read, because too much of this
    /// connection, or of all, is in flight. Ask again after each `take_outputs`.
    [[nodiscard]] bool wants_input(connection_id from) const;

    /// Continues with requests that were held back because enough replies waited to be sent
    /// (`client_output::has_more`): those replies are on their way.
    void go_on(connection_id with, instant now);

    /// Gives a connection an identity that its owner vouches for. No effect once it is gone.
    void grant(connection_id to, identity proved);

    /// Answers a token of `outputs::logins`, once. No effect if its connection is gone.
    void on_login(connection_id of, const sasl::outcome& checked, instant now);

    /// The client has shown a certificate, which was verified, of the holder with that name.
    void on_certificate(connection_id from, bytes subject);

    // ---- calls of etcd clients ----

    /// Begins calls, which come in any order. Each gets outputs until one of them ends it.
    void on_calls(std::span<const kv::call> calls, instant now);

    /// The client of a stream has sent one more message. No effect if the stream is over.
    void on_call_message(kv::call_id from, bytes_view message, instant now);

    /// So many bytes of a stream's messages were handed to its socket.
    void on_call_sent(kv::call_id of, std::size_t size, instant now);

    /// The client has given up, or its time is over. To be called for calls that have not ended.
    void on_call_gone(kv::call_id gone, instant now);

    /// The name that the token or certificate of a call proves, for operators; empty: none.
    [[nodiscard]] bytes user_of(const kv::call& what) const { return calls_.user_of(what); }

    /// Passwords for another thread. To be called after each batch; each needs a result.
    [[nodiscard]] std::vector<kv::password_task> take_password_tasks();
    void on_password_result(const kv::password_result& done, instant now);

    /// False while no more calls should be begun, because too much is in flight. Ask again after
    /// each `take_outputs`.
    [[nodiscard]] bool wants_calls() const;

    /// The Snapshot calls that were admitted. The owner answers them from a checkpoint.
    [[nodiscard]] std::vector<kv::call_id> take_snapshot_calls() {
        return calls_.take_snapshot_calls();
    }

    // ---- inputs from the other servers ----

    /// `version`: of the protocol between servers, as both sides speak it.
    void on_link_up(server_id peer, instant now, std::uint16_t version = peer_version_max);
    void on_link_down(server_id peer, zab::link_loss why, instant now);

    /// @return false if the frame is no message: the link is not worth keeping.
    [[nodiscard]] bool on_peer_frame(server_id from, bytes_view frame, instant now);

    /// Answers to `outputs::history`.
    void on_history_read(
        server_id peer, zab::attachment number, std::vector<zab::shared_entry> entries, instant now
    );
    void on_history_gone(server_id peer, zab::attachment number, instant now);

    /// Answers to `outputs::snapshots` and `outputs::snapshot_reads`.
    void
    on_snapshot_opened(server_id peer, zab::attachment number, zab::base_state of, instant now);
    void on_snapshot_read(
        server_id peer,
        zab::attachment number,
        std::uint64_t offset,
        bytes content,
        bool is_last,
        instant now
    );
    void on_snapshot_failed(server_id peer, zab::attachment number, instant now);

    /// Answers to `outputs::pieces`.
    void on_snapshot_stored(zab::attachment number, std::uint64_t offset, instant now);
    void on_snapshot_refused(zab::attachment number, instant now);

    // ---- inputs from the disk ----

    void on_persisted(zab::operation_id operation, instant now);

    /// The checkpoint that was asked for is durable, or (`succeeded` false) it was abandoned and
    /// nothing changed.
    void on_checkpoint(bool succeeded, instant now);

    /// The disk is full: writes that add data are refused with NotReadOnly until this is taken
    /// back. Reads, deletions and sessions continue.
    void refuse_writes(bool refused);

    void on_disk_space(const disk_space& measured, instant now);

    /// Reports the speed of the log's disk to the other servers, so that operators can find the
    /// slow one at any server.
    void report_disk(const disk_message& own, instant now);

    /// Sends what the admin endpoint reports about this server to all connected servers.
    void report(const bytes& content, instant now);

    /// The reports of other members since the last call, the oldest first. Few are kept.
    [[nodiscard]] std::vector<heard_report> take_reports() { return std::exchange(reports_, {}); }

    /// Bytes that the log can certainly take after what was reported persisted. The writes in
    /// flight never need more, so that a disk that fills up leaves no accepted write unanswered.
    /// `reserve`: further bytes, for the writes that continue on a full disk.
    void limit_log_room(std::uint64_t size, std::uint64_t reserve = 0) {
        disk_.set_log_room(size, reserve);
    }

    // ---- time ----

    void on_tick(instant now);

    /// When `on_tick` has something to do next.
    [[nodiscard]] time_point next_deadline() const;

    /// There is background work, or work that was cut in pieces so that others need not wait:
    /// call `on_idle` as soon as all inputs that have arrived are given.
    [[nodiscard]] bool has_work() const;
    void on_idle(instant now);

    // ---- outputs ----

    void take_outputs(outputs& into, instant now);

    // ---- orderly stop ----

    /// Asks for a checkpoint of everything applied, if there is anything (it appears in the
    /// outputs). A restart then has nothing to replay.
    void request_checkpoint(instant now);

    /// If it leads, hands over to the follower with the newest history; it does not campaign again.
    void resign(instant now);

    /// Resigns, and closes each connection after the reply to its last accepted write. Requests
    /// that get no reply were not executed. The owner must not give it new connections.
    void begin_stop(instant now);

    // ---- what operators ask for ----

    /// Ends a session as if its client had closed it; a leader alone can. @return false if there is
    /// none, it is ending, or this server does not lead.
    bool end_session(session_id which, instant now);

    /// Hands leadership to that voter. @return false if it does not follow, or this server does not
    /// lead.
    bool hand_over(server_id to, instant now);

    // ---- queries ----

    [[nodiscard]] bool is_leading() const;
    [[nodiscard]] bool is_following() const;

    /// It leads or follows, and has everything that this takes: clients are answered.
    [[nodiscard]] bool is_serving() const;

    /// Clients of the ensemble's sessions are answered here: it serves, and is no leader that is
    /// to be left alone.
    [[nodiscard]] bool serves_clients() const {
        return is_serving() && (settings_.leader_serves || !is_leading() || is_alone());
    }

    /// There is no leader, and clients that ask for it may read what was applied last.
    [[nodiscard]] bool is_read_only() const { return is_read_only_; }

    [[nodiscard]] server_id self() const { return settings_.self; }

    /// "standalone", "leader", "follower", "observer" or "read-only", as ZooKeeper names
    /// them.
    [[nodiscard]] const char* mode() const;

    /// A standalone server: it was not configured as a member of an ensemble, and no server can
    /// join it.
    [[nodiscard]] bool is_alone() const { return is_alone_; }

    /// The membership of the newest log entry, committed or not. Quorums are counted with it.
    [[nodiscard]] const zab::membership_state& members() const { return core_->members(); }

    /// The membership that clients see: the one activated last, as far as it is applied here.
    [[nodiscard]] const zab::membership& members_in_force() const override {
        return state_.members().stable;
    }

    [[nodiscard]] status current_status(instant now) const;

    [[nodiscard]] const counters& statistics() const { return counters_; }

    void reset_statistics() {
        counters_ = {};
        observations_.reset();
    }

    [[nodiscard]] const observations& observed() const { return observations_; }

    /// The last report of each server about its disk, this server included.
    [[nodiscard]] const std::map<server_id, heard_disk>& disks() const { return disks_; }

    /// Reports of the other servers in the current election. Empty before `start`.
    [[nodiscard]] zab::election_view election() const {
        return core_ == nullptr ? zab::election_view{} : core_->election();
    }

    void reset_connection_statistics();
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

    [[nodiscard]] ensemble_status current_ensemble_status() const;

    /// The node /zookeeper/config, empty if there is none.
    [[nodiscard]] bytes configuration_text() const;

    [[nodiscard]] const checkpoint_point& newest_checkpoint() const {
        return checkpoints_.newest();
    }

    [[nodiscard]] const tree::tree& nodes() const { return state_.nodes(); }

    [[nodiscard]] const kv::state& keys() const { return state_.keys(); }

    [[nodiscard]] const kv::watch_streams& key_watches() const { return calls_.watches(); }

    [[nodiscard]] const lease_registry& leases() const { return calls_.leases(); }

    [[nodiscard]] const session::session_table& sessions() const { return sessions_; }

    [[nodiscard]] const session::watch_table& watches() const { return watches_; }

    [[nodiscard]] const std::deque<digest_point>& digest_log() const {
        return divergence_.points();
    }

    /// To which ensemble this server belongs: known once its first EpochStart is applied.
    [[nodiscard]] std::optional<cluster_id> cluster() const;

    /// Returns the oldest known epoch, if the history reaches further back and has a later one.
    /// After a takeover, this is ZooKeeper's last epoch.
    [[nodiscard]] std::optional<epoch> origin() const;

    [[nodiscard]] zxid last_applied() const { return state_.last_applied().at; }

    /// True once there is anything in the history, committed or not; while it recovers.
    [[nodiscard]] bool has_history() const {
        return last_applied() > zxid{} || recovery_->has_tail();
    }

    /// The lowest version of the protocol between servers that can carry this history.
    [[nodiscard]] std::uint16_t peer_version_needed() const;

    /// The replica has stopped and the server must restart: with the snapshot that is installed and
    /// durable, or, if there is a `quarantine`, without its present state.
    [[nodiscard]] bool needs_restart() const {
        return core_->needs_restart() || !quarantine().empty();
    }

    /// Why the state here must not be used any more; empty if it may.
    [[nodiscard]] const std::string& quarantine() const { return core_->quarantine(); }

private:
    /// The circumstances in which a request is carried out.
    struct turn {
        time_point arrived{};
        latency_histogram::duration decoding{}; ///< from there until the core looked at it
        bool is_first = false;                  ///< it waited, and everything before it is answered
    };

    /// A reply that has not been handed to the network.
    struct written_reply {
        time_point at{};
        std::uint64_t slow_number = 0; ///< if it is that of a slow request
    };

    /// An order that takes long, and what its end will cause.
    struct unfinished_order {
        zxid at;
        kv::call_id from; ///< all zero: no client of this server
        kv::method what{};
        bool is_physical = false; ///< a compaction whose client waits for the space
    };

    // replica.cpp
    void pump();
    [[nodiscard]] bool begin_hand_over(server_id to) override;
    void start_checkpoint_if_due();
    [[nodiscard]] bool has_too_much_in_flight() const;
    [[nodiscard]] std::size_t backlog_size() const;
    [[nodiscard]] std::optional<stall_cause> cause_of_stall() const;
    void resume_stalled();

    // full_disk.cpp
    void note_disk_of(server_id member, std::optional<bool> is_full);
    void follow_full_disks();
    [[nodiscard]] bool is_stuck_on_full_log() const;
    [[nodiscard]] disk_load writes_in_flight() const;
    [[nodiscard]] disk_load unsaved_rows() const;
    [[nodiscard]] bool lacks_log_room() const;
    [[nodiscard]] bool has_room_for(std::size_t write_size) const;
    [[nodiscard]] bool refuses_write(opcode type, bytes_view body) const;
    [[nodiscard]] bool refuses_order(kv::method what, bytes_view request) const;
    void request_early_checkpoint();

    [[nodiscard]] bool refuses_growth() const override { return writes_refused_; }

    [[nodiscard]] bool has_quota_alarm() const override { return quota_.has_alarm(); }

    // timers.cpp
    [[nodiscard]] bool may_propose_own() const;
    void expire_sessions();
    void reap();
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
    void perform(connection& from, const request_header& header, bytes_view body, turn at);
    void answer_read(connection& from, const request_header& header, bytes_view body, turn at);
    void submit_write(connection& from, const request_header& header, bytes_view body, turn at);
    void submit_sync(connection& from, const request_header& header, bytes_view body, turn at);
    void on_barrier(const zab::barrier_result& result);
    void complete_syncs();
    void complete_sync(std::uint64_t token);
    std::uint64_t submit(connection& from, opcode type, bytes_view body, turn at);
    void pass_on(own_write& added, bytes_view body, bool had_unsent);
    void enqueue(connection& of, waiting_request request, turn at);
    void answer(connection& to, const request_header& header, turn at, const reply_header& reply);
    void answer_in_turn(connection& to, const request_header& header, turn at, bytes reply);
    void answer_waiting(connection& to, std::uint64_t sequence, bytes reply);
    void drain(connection& of);
    void drop_waiting(connection& of, std::size_t kept);

    // calls.cpp
    [[nodiscard]] ensemble_place place() const override;
    std::uint64_t request_barrier(barrier_use what_for) override;
    [[nodiscard]] std::optional<secret> ensemble_secret() const override;
    [[nodiscard]] std::int64_t wall_ms() const override;
    [[nodiscard]] bool has_version(server_id member, std::uint16_t version) const;
    [[nodiscard]] bool lacks_version(server_id member, std::uint16_t version) const;
    [[nodiscard]] bool has_room_for_long_work() const;

    // orders.cpp
    void
    submit_order(kv::call_id from, kv::method what, bytes_view user, bytes_view request) override;
    void abandon_order(kv::call_id of) override;
    void refuse_orders();
    [[nodiscard]] prepared_write prepare_order(const forwarded_request& request, bytes_view body);
    [[nodiscard]] bool do_all_members_know(kv::method what);
    [[nodiscard]] bool begin_keys();
    void propose_beginning_of_keys();
    void propose_order(kv::method what, bytes_view request) override;
    void apply_order(const zab::entry& committed, const kv::order& what, kv::call_id from);
    void complete_order(const own_write& request, const zab::entry& committed);
    void follow_quota(const transaction& what);
    void continue_orders();
    void finish_order(const unfinished_order& which, kv::outcome result);
    [[nodiscard]] zxid orders_finished_up_to() const;

    // proposals.cpp
    void propose_unrequested(action what, session_id on_behalf_of = {});
    [[nodiscard]] bool may_forward_more() const;
    void send_unsent();
    [[nodiscard]] bool may_keep_way_back();
    [[nodiscard]] errc check_session(server_id asker, const forwarded_request& request);
    [[nodiscard]] prepared_write
    prepare_transaction(server_id asker, const forwarded_request& request, bytes_view body);
    [[nodiscard]] std::optional<prepared_write> prepare_request(
        server_id asker, std::uint64_t boot, const forwarded_request& request, bytes_view body
    );
    void propose_request(own_write& which, bytes_view body);
    void on_forward(server_id from, forward_message what);
    [[nodiscard]] write_rules rules() const;

    // apply.cpp
    void apply(const zab::entry& committed);
    void apply_transaction(const zab::entry& committed);
    [[nodiscard]] static transaction decode_or_stop(const zab::entry& committed);
    [[nodiscard]] write_result carry_out(const zab::entry& committed, const transaction& what);
    void follow_sessions(const action& what);
    [[nodiscard]] bool is_own(const zab::entry& committed) const;
    void leave_moved_session(const transaction& what, zxid at);
    static void take_decision(own_write& request, transaction decided);
    void complete(const own_write& request, const write_result& outcome, zxid at);
    void close_connection_of(session_id closed, connection_id except);
    void on_event(event_type type, bytes_view path, bytes_view acl) override;
    [[nodiscard]] write_result tolerate(const misfit& found, zxid at) const;

    // reconfiguration.cpp
    [[nodiscard]] bool changes_members(const forwarded_request& request) const;
    [[nodiscard]] bool can_take(const forwarded_request& request) const;
    [[nodiscard]] result<zab::membership>
    check_reconfig(server_id asker, const forwarded_request& request, bytes_view body);
    [[nodiscard]] result<zab::membership> check_member_change(kv::method how, bytes_view body);
    [[nodiscard]] std::optional<prepared_write> propose_reconfig(
        server_id asker, std::uint64_t boot, const forwarded_request& request, bytes_view body
    );
    void on_members_applied(const zab::entry& committed, zxid known);
    void announce_members();
    [[nodiscard]] bool may_files_change(const zab::membership& in_force) const;
    void adopt_configured_members();
    void warn_of_other_lines();
    void answer_reconfig(own_write request);

    // ensemble.cpp
    void send(server_id to, const peer_message& what) override;
    void follow_role();
    void begin_serving();

    /// True once the requests that waited for this epoch are on their way: new ones cannot overtake
    /// them.
    [[nodiscard]] bool has_begun() const { return served_epoch_ == core_->current_epoch(); }

    void forget_unawaited_proposals();
    void leave_moved_sessions();
    void replay_held_frames();
    void close_abandoned_connections();
    void close_sessions();
    void close_after_accepted_writes(connection& which);

    // session_moves.cpp
    void await_earlier_writes(connection& of);
    void end_wait_for_earlier_writes(connection& of);
    void release_resumed_sessions();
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

    // snapshots.cpp
    void open_wanted_snapshots(outputs& into);
    void end_abandoned_snapshots(outputs& into);
    [[nodiscard]] bool receives_snapshot(server_id peer, zab::attachment number) const;

    // divergence.cpp
    void note_digest();
    void note_late_digests();
    void compare_digests();
    void on_digests(server_id from, const digests_message& what);
    void on_divergence(server_id from, const divergence_message& what);
    void act_on(const divergence_detector::findings& found);

    // identity.cpp
    void take_over_lone_data();
    void check_storage() const;
    void check_beginning() const;

    // statistics.cpp
    void
    note_reply(connection& to, const request_header& header, time_point arrived, std::size_t size);
    [[nodiscard]] time_point stopwatch_time() const;
    void note_applied(const own_write& request, time_point begun, zxid at);
    void note_read(const connection& from, const request_header& header, bytes_view body, turn at);
    void note_handed_over();
    void note_election();
    void note_session_end(const transaction& what, zxid at);
    void on_disk_told(server_id from, const disk_message& what);
    void on_report(server_id from, bytes content);
    void note_lease_expiry(bytes_view revocation);
    void audit(own_write& request, const write_result& outcome);
    void audit_login(const connection& by, bool succeeded);
    void note_proposal(std::size_t size);

    template <class... Arguments>
    void complain(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
        complaints_.line(
            std::chrono::steady_clock::time_point{now_.monotonic},
            log_level::info,
            format,
            std::forward<Arguments>(arguments)...
        );
    }

    const bool is_alone_;
    const settings settings_;

    // The replicated state, and how the ensemble agrees on it.
    rows::write_buffer rows_;
    applied_state state_;
    std::optional<zab::recovery> recovery_; ///< until `start`
    std::unique_ptr<zab::core> core_;       ///< from `start` on
    checkpoint_schedule checkpoints_;
    divergence_detector divergence_;

    // Clients and their sessions.
    client_table clients_;
    handshake_queue handshakes_;
    connection_throttle throttle_;
    session::session_table sessions_;
    session::session_table local_sessions_; ///< of read-only mode
    session::session_expiry expiry_;
    session::watch_table watches_;
    session_id next_session_;

    // Requests on their way.
    write_pipeline writes_;
    sync_requests syncs_;
    session_touches touches_;
    std::int64_t waiting_count_ = 0;               ///< requests that are not answered yet
    std::optional<own_write> awaiting_activation_; ///< a reconfig that is applied but not in force
    bool writes_refused_ = false;                  ///< those that add data: a disk is full
    bool yields_leadership_ = false;               ///< to a member with room on its disk
    disk_room disk_;
    /// Resumed sessions whose requests wait until that zxid is applied.
    std::multimap<zxid, connection_id> resumed_;
    std::vector<connection_id> stalled_; ///< the write whose turn it is waits for room in the log

    // Calls of etcd clients, and their writes.
    key_calls calls_;
    key_quota quota_{state_.keys(), state_.key_usage(), calls_.leases(), settings_.keys.quota};
    std::deque<unfinished_order> unfinished_orders_;
    std::deque<digest_point> late_digests_; ///< without the share of the keys
    epoch keys_begun_in_;                   ///< in which this leader has proposed the first order
    std::map<server_id, std::uint16_t> link_versions_;

    // As the leader of this epoch.
    tree::preparation preparation_;
    session_directory directory_;
    forwarded_writes forwarded_;
    snapshot_transfers snapshots_;
    time_point reap_due_{};

    // The role in the ensemble, as last seen.
    zab::role seen_role_ = zab::role::looking;
    epoch served_epoch_;
    std::optional<time_point> leaderless_since_ = time_point{};
    bool was_leading_ = false;
    bool has_resigned_ = false;
    bool is_read_only_ = false;
    configured_members configured_;
    bytes other_lines_; ///< how the own server lines differ from the members, as last logged

    // The input that is being worked on.
    instant now_;
    time_point frame_arrived_{};
    instant started_;
    outputs pending_; ///< for `take_outputs`, beside the outputs of the core and of the clients

    // Statistics.
    counters counters_;
    observations observations_;
    input_stall input_stall_;
    std::vector<written_reply> unsent_replies_;
    std::map<server_id, heard_disk> disks_;
    std::vector<heard_report> reports_;
    rate_limited_log complaints_; ///< lines that clients can cause as often as they like
};

} // namespace conclave::replica
