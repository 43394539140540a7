/// Calls of etcd clients, from their arrival to their answer.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/watch/watch_streams.hpp"
#include "server/core/etcd/service/auto_compaction.hpp"
#include "server/core/etcd/service/delayed_calls.hpp"
#include "server/core/etcd/service/key_reads.hpp"
#include "server/core/etcd/service/leases/lease_questions.hpp"
#include "server/core/etcd/service/leases/lease_registry.hpp"
#include "server/core/etcd/service/locks/lock_service.hpp"
#include "server/core/etcd/service/range_streams.hpp"
#include "server/core/etcd/service/settings.hpp"
#include "server/core/etcd/service/users/held_calls.hpp"
#include "server/core/etcd/service/users/login_tokens.hpp"
#include "server/core/etcd/service/users/password_queue.hpp"
#include "server/core/replica/host.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "conclave/identity.hpp"
#include "conclave/types.hpp"

namespace conclave::etcd {

using replica::time_point;

class service;
struct newcomer;

/// The calls of one kind that arrive in a batch share a barrier.
enum class barrier_use { key_reads, lease_questions };

/// Writes go to the leader as orders, reads wait for a barrier, the leader answers questions about
/// leases, and watches follow the state. None of these has an order among the others.
///
/// Invariant: a call gets one end, unless its client has given up.
/// Owner: the service; core thread only. Changes no key: the service applies orders.
class key_calls {
public:
    /// A finished order of a client, or of a server.
    struct finished_order {
        kv::call_id from; ///< all zero: no call of this server waits for it
        kv::method what{};
        bool is_physical = false; ///< a compaction whose client waits for the space
        kv::outcome result;
    };

    /// All four must outlive this. Leases that exist live for their full time from `now`.
    key_calls(
        const kv::state& keys, const key_settings& configured, replica::host& host, service& owner
    );

    // ---- inputs ----

    void begin(const kv::call& what, time_point now);
    void receive(kv::call_id from, bytes_view message, time_point now);

    void on_sent(kv::call_id of, std::size_t size, time_point now);

    /// To be called at the end of each batch.
    void begin_gathered_reads() {
        if (reads_.has_gathered()) {
            reads_.begin_gathered(header());
        }
    }

    void on_rows_fetched() {
        reads_.on_rows_fetched();
        ranges_.on_rows_fetched();
    }

    void forget(kv::call_id gone);

    /// See `service::wants_call`.
    [[nodiscard]] bool wants(const kv::call& what) const;
    [[nodiscard]] bool wants_message(kv::call_id from) const;

    [[nodiscard]] call_turns& turns() { return turns_; }

    [[nodiscard]] const call_turns& turns() const { return turns_; }

    void set_budget(bytes_view prefix, const replica::budget_limits& limits);

    /// Bytes of requests that wait for a barrier.
    [[nodiscard]] std::size_t waiting_size() const { return reads_.waiting_size() + held_.size(); }

    [[nodiscard]] std::vector<kv::password_task> take_password_tasks() {
        return passwords_.take_tasks();
    }

    void on_password_result(const kv::password_result& done);

    /// An order was refused by the leader.
    void end(kv::call_id which, kv::error why);

    /// The entry is applied that ends the alarm about the quota for this call.
    void answer_disarming(kv::call_id to, bool had_alarm);

    // ---- what happens in the ensemble ----

    /// The server has not started yet, and reads its log.
    void on_replayed_order(const kv::outcome& result, time_point now);

    /// To be called after each order. @return the steps that its watches have taken
    std::size_t on_finished_order(finished_order what, time_point now);

    struct reached_barrier {
        std::uint64_t token{};
        barrier_use what_for{};
        zxid at; ///< orders up to here must be finished
    };

    /// Everything that was committed before the barrier is applied.
    void on_barrier(reached_barrier which, time_point now);

    /// The barrier of these questions is confirmed, and this server leads.
    void answer_renewals_early(std::uint64_t token, time_point now);

    /// More of the history is applied, or more orders are finished.
    void on_applied(time_point now);

    /// The ids that etcd clients see follow from it.
    void set_cluster(const cluster_id& cluster);

    /// This server serves in a new epoch.
    void begin_epoch(epoch begun, const cluster_id& cluster, time_point now);

    /// Tells all members where clients reach this one, unless they know it.
    void publish_client_urls();
    [[nodiscard]] bool is_published() const;

    /// The id by which etcd clients know that server.
    [[nodiscard]] std::uint64_t number_of(server_id member) const;

    /// The change of the members that a call has asked for is in force. `request`: its
    /// `member_change`.
    void on_members_changed(kv::call_id by, kv::method how, bytes_view request);

    /// The link to the leader was broken: messages may be lost.
    void ask_again() { questions_.send_again(); }

    void on_lease_questions(server_id from, const lease_questions_message& what, time_point now);
    void on_lease_answers(const lease_answers_message& what);

    // ---- the end of a batch of inputs ----

    /// Requests what all new reads and questions share.
    /// @return false if there are none
    [[nodiscard]] bool request_barriers(time_point now);

    void take_output(std::vector<kv::call_output>& into);

    /// The Snapshot calls that were admitted since the last time. They get no output from here.
    [[nodiscard]] std::vector<kv::call_id> take_snapshot_calls() {
        return std::exchange(snapshot_calls_, {});
    }

    // ---- work in parts ----

    [[nodiscard]] bool has_work() const;
    void work(time_point now);

    /// Answers the physical compactions whose rows are all removed.
    void on_swept();

    /// Assigns the next checkpoint to the Defragment calls that wait for nothing else.
    /// @return false if there are none
    [[nodiscard]] bool try_assign_checkpoint();

    void on_checkpoint(bool succeeded);

    /// The checkpoint that ends next leaves the shrinking of its file to further ones.
    void note_unfinished_shrinking() { is_shrinking_unfinished_ = true; }

    // ---- time ----

    /// `leaderless_since`: nothing while there is a leader.
    void on_tick(std::optional<time_point> leaderless_since, time_point now);

    /// The leader's part: revokes leases that have expired, and compacts if that is configured.
    void propose_due(const replica::expiry_delay& by, time_point now);

    [[nodiscard]] std::optional<time_point> next_deadline(std::optional<time_point> leaderless_since
    ) const;

    /// When `propose_due` has something to do.
    [[nodiscard]] std::optional<time_point> next_proposal(const replica::expiry_delay& by) const;

    // ---- the leader checks orders ----

    /// True if the request of an order `set_alarm` ends a NOSPACE that no client has raised.
    [[nodiscard]] bool disarms_quota_alarm(bytes_view request) const;

    void mark_closing(kv::lease_id which) { leases_.mark_closing(which); }

    // ---- queries ----

    /// The name that the token or certificate of a call proves, for operators; empty: none.
    [[nodiscard]] bytes user_of(const kv::call& what) const;

    [[nodiscard]] const kv::watch_streams& watches() const { return watches_; }

    [[nodiscard]] const lease_registry& leases() const { return leases_; }

private:
    struct physical_compaction {
        std::int64_t revision{};
        kv::call_output answer;
    };

    struct defragmentation {
        kv::call_id id;                        ///< all zero once its client has gone
        zxid after;                            ///< the last entry that was applied at its arrival
        std::optional<std::int64_t> compacted; ///< once the orders up to there are finished
    };

    /// A Watch, a LeaseKeepAlive or an Observe.
    struct stream_call {
        kv::method what{};
        bytes user;
    };

    // admission.cpp
    void admit(const kv::call& what, bool is_current, time_point now);
    [[nodiscard]] bool awaits_first_data(const kv::call& what) const;
    void admit_held(time_point now);
    [[nodiscard]] bytes_view caller_of(const kv::call& what);
    [[nodiscard]] kv::error objection_to(const kv::call& what) const;
    void end_unchecked_streams();

    // shares.cpp
    [[nodiscard]] bool may_begin(const kv::call& what) const;
    [[nodiscard]] bool try_delay(const kv::call& what, time_point now);
    void release_delayed(time_point now);
    [[nodiscard]] bool exceeds_watch_limit(kv::call_id from, bytes_view message, time_point now);

    // auth_calls.cpp
    void begin_auth_call(const kv::call& what);
    void
    await_password(const kv::call& what, bytes_view password, std::optional<bytes> expected_hash);
    void begin_login(const kv::call& what);
    void finish_login(const kv::call& what, bytes_view verified_hash);
    void begin_password_change(const kv::call& what);
    void finish_password_change(const kv::call& what, bytes_view hash);

    // inner_calls.cpp
    [[nodiscard]] lock_service::host make_lock_host();
    void begin_inner_calls(time_point now);
    void deliver_inner_output(std::vector<kv::call_output>& all);

    // key_calls.cpp
    void dispatch(const kv::call& what, time_point now);
    bool begin_deferred_calls(time_point now);
    void begin_key_call(const kv::call& what);
    void open_stream(const kv::call& what, time_point now);
    void close_stream(kv::call_id which);
    [[nodiscard]] kv::response_header header() const;
    [[nodiscard]] bytes with_header(bytes_view content) const;
    [[nodiscard]] std::uint64_t request_barrier(barrier_use what_for);
    void answer(kv::call_id to, bytes_view content);
    void answer_order(finished_order& what);

    // lease_calls.cpp
    [[nodiscard]] bytes with_lease_id(bytes_view request);
    [[nodiscard]] std::int64_t draw_lease_id();
    [[nodiscard]] kv::error renew_lease(kv::call_id from, bytes_view message);
    void ask_time_to_live(const kv::call& what);
    void list_leases(const kv::call& what);
    void ask_about_leases(time_point now);
    void send_answers(std::vector<lease_registry::addressed_answers> all);
    void send_answers(std::vector<lease_registry::addressed_answers> all, zxid at);
    void take_late_answers();
    void answer_about(const lease_questions::question& asked, const lease_answer& answered);

    // cluster_calls.cpp
    void settle_numbers(std::uint64_t cluster_by_secret);
    [[nodiscard]] bytes own_name() const;
    [[nodiscard]] newcomer choose_newcomer() const;
    void list_members(kv::call_id for_whom, server_id added = {});
    void change_members(const kv::call& what);
    void answer_status(kv::call_id for_whom);

    // maintenance_calls.cpp
    [[nodiscard]] static bool prefers_barrier(const kv::call& what);
    void begin_maintenance_call(const kv::call& what);
    [[nodiscard]] std::vector<kv::alarm_member> alarms() const;
    void leave_defragmentation(kv::call_id gone);
    void begin_alarm_call(const kv::call& what);
    void move_leader(const kv::call& what);
    void answer_leader_moves();

    const kv::state& keys_;
    const key_settings& settings_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    replica::turn_schedule& schedule_ = host_.turns();
    service& owner_;
    std::uint64_t cluster_ = 0;
    std::uint64_t own_number_ = 0;
    call_turns turns_{schedule_, host_.profile(), host_.time_of_input()};
    delayed_calls delayed_{turns_.budgets(), settings_.delayed_size_max};
    key_reads reads_;
    kv::watch_streams watches_;
    std::map<kv::call_id, stream_call> streams_;
    std::set<kv::call_id> leader_bound_;   ///< streams that end while there is no leader
    std::deque<reached_barrier> barriers_; ///< orders before them are unfinished
    lease_registry leases_;
    lease_questions questions_;
    std::deque<lease_answers_message> late_answers_; ///< ahead of what is applied here
    std::uint64_t drawn_lease_count_ = 0;
    auto_compaction compaction_;
    login_tokens tokens_;
    held_calls held_;
    password_queue passwords_;
    bool is_auth_enabled_; ///< as of the last finished order
    lock_service locks_;
    std::deque<physical_compaction> awaiting_sweep_;
    std::map<kv::call_id, server_id> awaiting_leader_; ///< MoveLeader, with its target
    bool is_shrinking_unfinished_ = false;
    std::deque<defragmentation> awaiting_checkpoint_;
    std::vector<defragmentation> in_checkpoint_;
    std::vector<kv::call_id> snapshot_calls_;
    std::vector<kv::call_output> output_;
    range_streams ranges_{keys_, turns_, output_};
};

} // namespace conclave::etcd
