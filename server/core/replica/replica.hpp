/// One copy of the replicated history: log, barriers, members, checkpoints and digests.
///
/// Inputs are calls (`on_...`); what they cause is collected and taken with `end_batch`. No
/// socket, file, thread or clock is touched: time comes with each input, randomness with the
/// settings, so the order of inputs fully determines the outputs and a run can be replayed.
///
/// It knows no client protocol. Each protocol is a `service`, which reaches the replica through
/// `host`. A service gets an entry only after it is durable on a quorum.
#pragma once

#include "server/core/replica/health_monitor.hpp"
#include "server/core/replica/link_monitor.hpp"
#include "server/core/replica/member_reports.hpp"
#include "server/core/replica/second_ensemble.hpp"
#include "server/core/replica/service_port.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace conclave::replica {

/// Routes each input to its parts, in the right order. Core thread only.
class replica {
public:
    replica(const replica&) = delete;
    replica& operator=(const replica&) = delete;

    // ---- start ----

    /// One record of the log, in order. @return a sentence if it contradicts what came before: do
    /// not start then. One record can commit many entries, so it calls `between_steps` meanwhile.
    [[nodiscard]] result<void, std::string> recover(
        const zab::log_record& record, function_ref<void()> between_steps = [] {}
    );

    /// Within or after `recover`: has `commit` write a checkpoint if the replay has changed many
    /// rows.
    void save_long_replay(function_ref<bool(const rows::change_set&)> commit);

    /// All records were given: look for a leader, that is, with a single server, become one.
    /// @throws std::runtime_error with a sentence for the operator if the data are another server's
    void start(instant now);

    // ---- inputs from the other servers ----

    /// `version`: of the protocol between servers, as both sides speak it.
    void on_link_up(server_id peer, instant now, std::uint16_t version = peer_version_max);
    void on_link_down(server_id peer, zab::link_loss why, instant now);
    void on_link_refused(server_id peer, link_refusal why, instant now);

    /// A handshake has shown a server with data; see `zab::core::meet_data`.
    [[nodiscard]] bool meet_data() { return shared_.core->meet_data(); }

    /// @return false if the frame is no message: the link is not worth keeping.
    [[nodiscard]] bool on_peer_frame(server_id from, bytes_view frame, instant now);

    /// A part of a frame of that server has arrived: `size` bytes, `waited` after the part before
    /// it. Both are 0 for the first part.
    void on_peer_traffic(server_id from, std::size_t size, time_point waited, instant now);

    /// A member of release 0.5.0 tells of a full disk only in its report for operators.
    void on_reported_disk(server_id member, bool is_full);

    // ---- inputs from the disk ----

    void on_persisted(zab::operation_id operation, instant now);
    void on_transfer(transfer_result result, instant now);

    /// The disk has read some of the rows that `rows::table_reader::prefetch` has found missing.
    void on_rows_fetched(instant now);

    /// The checkpoint that was asked for is durable, or it was abandoned and nothing changed.
    void on_checkpoint(bool succeeded, instant now);

    /// The disk is full: writes that add data are refused until this is taken back.
    void refuse_writes(bool refused);

    void on_disk_space(const disk_space& measured, instant now);

    /// Bytes that the log can certainly take after what was reported persisted. The writes in
    /// flight never need more, so that a disk that fills up leaves no accepted write unanswered.
    /// `reserve`: further bytes, for the writes that continue on a full disk.
    void limit_log_room(std::uint64_t size, std::uint64_t reserve = 0) {
        writes_.room().disk.set_log_room(size, reserve);
    }

    // ---- time ----

    void on_tick(instant now);

    /// When `on_tick` has something to do next.
    [[nodiscard]] time_point next_deadline() const;

    /// There is background work, or work that was cut in pieces so that others need not wait:
    /// call `on_idle` as soon as all inputs that have arrived are given.
    [[nodiscard]] bool has_work() const;
    void on_idle(instant now);

    /// The owner has worked for so long without a look at its sockets.
    void note_stretch(std::chrono::microseconds took);

    // ---- orderly stop, and commands of operators ----

    /// Asks for a checkpoint of everything applied, if there is anything (it appears in the
    /// outputs). It keeps the pause after a failed one, unless the server stops.
    void request_checkpoint(instant now);

    /// The same, even if nothing has changed: the store has work of its own.
    void request_upkeep(instant now);

    [[nodiscard]] bool is_checkpoint_running() const {
        return checkpoints_.schedule().is_running();
    }

    /// For `checkpoint_port::set_urgency`.
    [[nodiscard]] double checkpoint_urgency() const;

    /// Begins a barrier for a caller outside the services, which polls `is_barrier_reached`.
    [[nodiscard]] std::uint64_t begin_barrier(instant now);

    /// Everything that was committed before that barrier began is applied here.
    [[nodiscard]] bool is_barrier_reached(std::uint64_t token) const {
        return !entries_.has_barrier(token);
    }

    /// If it leads, hands over to the follower with the newest history; it does not campaign again.
    void resign(instant now);

    /// Hands leadership to that voter, or asks the leader to do so. @return false if it cannot
    /// begin
    bool hand_over(server_id to, instant now);

    /// The configuration file lists these members now; nothing if it is unusable. While the log
    /// names no members, those of the start count for elections: restart the replica instead.
    void declare_members(std::optional<zab::membership> listed, instant now);

    /// The file has lines that `declare_members` has not received yet; nothing if it has none. They
    /// affect only the status.
    void preview_members(std::optional<zab::membership> listed) {
        member_changes_.preview_own_lines(std::move(listed));
    }

    /// The `server.N` lines by which a server outside of the membership may link with this one:
    /// those in the files of the members, and those of `newcomers`.
    [[nodiscard]] std::vector<bytes> lines_of_outsider(server_id peer) const {
        return member_changes_.lines_of_outsider(peer);
    }

    /// See `newcomers::invited`.
    [[nodiscard]] std::map<server_id, bytes> invited() const {
        return member_changes_.outsiders().invited();
    }

    // ---- queries ----

    [[nodiscard]] bool is_leading() const { return shared_.is_leading(); }

    [[nodiscard]] bool is_following() const { return shared_.is_following(); }

    /// True if its state would show existing data as missing: see `catch_up::is_new`.
    [[nodiscard]] bool is_new() const { return is_witness() || catch_up_.is_new(); }

    /// See `settings::damage`. A witness neither leads nor follows, in the sense of this class.
    [[nodiscard]] bool is_witness() const { return shared_.configured.is_witness(); }

    /// It leads or follows, and has everything that this takes: clients are answered.
    [[nodiscard]] bool is_serving() const { return shared_.is_serving(); }

    [[nodiscard]] availability current_availability() const { return shared_.available; }

    [[nodiscard]] server_id self() const { return shared_.configured.self; }

    /// A standalone server: it is not configured as a member of an ensemble, and none can join it.
    [[nodiscard]] bool is_alone() const { return shared_.is_alone; }

    /// The membership of the newest log entry, committed or not. Quorums are counted with it.
    [[nodiscard]] const zab::membership_state& members() const { return shared_.core->members(); }

    /// The membership that clients see: the one activated last, as far as it is applied here.
    [[nodiscard]] const zab::membership& members_in_force() const {
        return shared_.history.members().stable;
    }

    /// True if a member in force beside this server has a vote, and so a copy of the data.
    [[nodiscard]] bool has_other_voters() const;

    [[nodiscard]] ensemble_status current_ensemble_status() const;

    [[nodiscard]] const std::deque<election_note>& elections() const { return roles_.elections(); }

    [[nodiscard]] member_reports& reports() { return reports_; }

    [[nodiscard]] const member_reports& reports() const { return reports_; }

    /// Reports of the other servers in the current election. Empty before `start`.
    [[nodiscard]] zab::election_view election() const;

    [[nodiscard]] const checkpoint_point& newest_checkpoint() const;
    [[nodiscard]] const std::deque<digest_point>& digest_log() const;

    /// To which ensemble this server belongs: known once its first EpochStart is applied.
    [[nodiscard]] std::optional<cluster_id> cluster() const;

    /// Nothing before the first epoch.
    [[nodiscard]] std::optional<secret> password_key() const {
        return shared_.history.password_key();
    }

    /// Precondition: `start` was called.
    [[nodiscard]] cluster_standing standing_towards(server_id peer) const;

    /// Nothing unless both servers are members. Precondition: `start` was called.
    [[nodiscard]] std::optional<membership_proof> proof_for(server_id peer) const;

    /// True if that server is a member of a newer membership than this one knows.
    [[nodiscard]] bool accepts(server_id peer, const membership_proof& shown) const;

    /// Returns the oldest known epoch, if the history reaches further back and has a later one.
    /// After a takeover, this is the last epoch of the old servers.
    [[nodiscard]] std::optional<epoch> origin() const;

    [[nodiscard]] zxid last_applied() const { return shared_.history.last_applied().at; }

    /// The state may show a part of the next entry. It is whole at the end of the batch in which
    /// that entry is finished.
    [[nodiscard]] bool is_within_entry() const { return shared_.is_within_entry; }

    [[nodiscard]] load_report recent_load(instant now) const;

    /// True once there is anything in the history, committed or not; while it recovers.
    [[nodiscard]] bool has_history() const;

    /// The lowest version of the protocol between servers that can carry this history.
    [[nodiscard]] std::uint16_t peer_version_needed() const;

    /// The replica has stopped and the server must restart: with the snapshot that is installed and
    /// durable, or, if there is a `quarantine`, without its present state.
    [[nodiscard]] bool needs_restart() const { return shared_.needs_restart(); }

    /// With `needs_restart`: the received snapshot replaces the checkpoint, and the log stays.
    [[nodiscard]] bool is_repaired() const { return shared_.core->is_repaired(); }

    /// Why the state here must not be used any more; empty if it may.
    [[nodiscard]] const std::string& quarantine() const { return shared_.core->quarantine(); }

protected:
    /// Opens the checkpoint that `base` reads. `timeout_max`: see `expiry_delay`.
    /// @throws rows::corrupt_state if a row of it is damaged
    replica(
        const settings& configured, std::chrono::milliseconds timeout_max, rows::table_reader& base
    );
    ~replica();

    /// To be called before `recover`. The service must live as long as inputs arrive.
    void attach(service& next) { shared_.services.push_back(&next); }

    [[nodiscard]] host& port() { return port_; }

    [[nodiscard]] rows::write_buffer& state_rows() { return shared_.state; }

    void end_batch(outputs& into, instant now);
    [[nodiscard]] status own_status(instant now) const;

    [[nodiscard]] const counters& counted() const { return shared_.counted; }

    void reset_counters() { shared_.counted = {}; }

private:
    // replica.cpp
    void pump();
    void start_checkpoint_if_due();
    void collect_outputs(outputs& into);

    // ensemble.cpp
    void on_message(server_id from, peer_message message);
    void follow_role();
    void resend(new_contact why);

    // identity.cpp
    void take_over_lone_data();
    void check_storage() const;

    context shared_;
    std::optional<zab::recovery> recovery_; ///< until `start`
    instant started_;
    write_path writes_{shared_};
    checkpointer checkpoints_{shared_, writes_.room()};
    role_history roles_{shared_};
    service_port port_{
        {shared_, writes_, checkpoints_, roles_, catch_up_, member_changes_, digests_, entries_}};
    catch_up catch_up_{port_, shared_.core};
    member_changes member_changes_{port_, shared_.core, shared_.services};
    digest_exchange digests_{port_, shared_.core, shared_.services};
    applier entries_{shared_, writes_, checkpoints_, member_changes_, digests_};
    second_ensemble second_ensemble_;
    health_monitor health_{shared_, writes_, checkpoints_, entries_, second_ensemble_};
    link_monitor links_{shared_, port_, writes_.own()};
    member_reports reports_{port_, shared_.link_versions};
};

} // namespace conclave::replica
