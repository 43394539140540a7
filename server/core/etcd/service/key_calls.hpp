/// Calls of etcd clients, from their arrival to their answer.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/watch/watch_streams.hpp"
#include "server/core/etcd/service/delayed_calls.hpp"
#include "server/core/etcd/service/key_reads.hpp"
#include "server/core/etcd/service/lease_calls.hpp"
#include "server/core/etcd/service/locks/lock_service.hpp"
#include "server/core/etcd/service/maintenance_calls.hpp"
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
#include "conclave/rate_limited_log.hpp"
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

    void forget(kv::call_id gone);

    /// See `service::wants_call`.
    [[nodiscard]] bool wants(const kv::call& what) const;
    [[nodiscard]] bool wants_message(kv::call_id from) const;

    [[nodiscard]] call_turns& turns() { return turns_; }

    [[nodiscard]] const call_turns& turns() const { return turns_; }

    void set_budget(bytes_view prefix, const replica::budget_limits& limits);

    [[nodiscard]] std::vector<kv::password_task> take_password_tasks() {
        return passwords_.take_tasks();
    }

    void on_password_result(const kv::password_result& done);

    /// An order was refused by the leader.
    void end(kv::call_id which, kv::error why);

    /// Ends a call that was not executed with `try_another_member`, after a short pause.
    void redirect(kv::call_id which);

    // ---- what happens in the ensemble ----

    /// The port ends all streams as soon as the member sends its clients away. Their watches learn
    /// their progress first. To be called at the end of each batch.
    void prepare_streams_for_leaving();

    /// The server has not started yet, and reads its log.
    void on_replayed_order(const kv::outcome& result, time_point now);

    void on_skipped_revisions() { watches_.end_skipped_watches(); }

    /// To be called after each order. @return the steps that its watches have taken
    std::size_t on_finished_order(finished_order what, time_point now);

    struct reached_barrier {
        std::uint64_t token{};
        barrier_use what_for{};
        zxid at; ///< orders up to here must be finished
    };

    /// Everything that was committed before the barrier is applied.
    void on_barrier(reached_barrier which, time_point now);

    /// More of the history is applied, or more orders are finished.
    void on_applied(time_point now);

    /// The ids that etcd clients see follow from it.
    void set_cluster(const cluster_id& cluster);

    void limit_client_urls(std::uint32_t connection, bool is_encrypted) {
        is_encrypted_[connection] = is_encrypted;
    }

    void on_connection_closed(std::uint32_t connection) {
        turns().close(connection);
        is_encrypted_.erase(connection);
    }

    /// This server serves in a new epoch.
    void begin_epoch(epoch begun, const cluster_id& cluster, time_point now);

    /// Tells all members where clients reach this one, unless they know it.
    void publish_client_urls();
    [[nodiscard]] bool is_published() const;
    /// Enables authentication, if `key_settings::requires_login` asks for that.
    void require_login();
    [[nodiscard]] bytes introduction() const;
    void on_introduction(server_id from, bytes_view row);

    /// The id by which etcd clients know that server.
    [[nodiscard]] std::uint64_t number_of(server_id member) const;

    /// The change of the members that a call has asked for is in force. `request`: its
    /// `member_change`.
    void on_members_changed(kv::call_id by, kv::method how, bytes_view request);

    // ---- the end of a batch of inputs ----

    /// Requests what all new reads and questions share.
    /// @return false if there are none
    [[nodiscard]] bool request_barriers(time_point now);

    void take_output(std::vector<kv::call_output>& into);

    // ---- work in parts ----

    [[nodiscard]] bool has_work() const;
    void work(time_point now);

    /// See `replica::service::is_waiting`.
    [[nodiscard]] bool is_waiting() const {
        return !barriers_.empty() || !delayed_.empty() || lease_calls_.is_waiting() ||
               maintenance_.has_defragmentation();
    }

    /// Answers the physical compactions whose rows are all removed.
    void on_swept();

    // ---- time ----

    void on_tick(time_point now);

    [[nodiscard]] std::optional<time_point> next_deadline() const;

    // ---- queries ----

    /// The name that the token or certificate of a call proves, for operators; empty: none.
    [[nodiscard]] bytes user_of(const kv::call& what) const;

    [[nodiscard]] const kv::watch_streams& watches() const { return watches_; }

    // ---- for its parts ----

    [[nodiscard]] kv::response_header header() const;
    [[nodiscard]] bytes with_header(bytes_view content) const;
    [[nodiscard]] std::uint64_t request_barrier(barrier_use what_for);
    void answer(kv::call_id to, bytes_view content);
    void submit(const kv::call& what, bytes_view request, bool has_unknown_cost = false);

    [[nodiscard]] lease_calls& lease_part() { return lease_calls_; }

    [[nodiscard]] const lease_calls& lease_part() const { return lease_calls_; }

    [[nodiscard]] maintenance_calls& maintenance() { return maintenance_; }

private:
    /// A Watch, a LeaseKeepAlive or an Observe.
    struct stream_call {
        kv::method what{};
        bytes user;
        time_point opened{};
        kv::redirection redirects{};
        time_point ends_at{}; ///< the progress of its watches holds for an end by then
    };

    // redirection.cpp
    [[nodiscard]] bool is_unavailable() const;
    [[nodiscard]] kv::redirection least_redirected() const;
    [[nodiscard]] bool try_end(kv::call_id id, stream_call& stream, time_point now);
    [[nodiscard]] bool reports_no_leader(kv::method to) const;
    [[nodiscard]] bool needs_quorum(const kv::call& what) const;
    [[nodiscard]] bool try_refuse(const kv::call& what);
    void redirect_waiting_calls(time_point now);
    void review_availability(time_point now);

    // admission.cpp
    void admit(const kv::call& what, bool is_current, time_point now);
    [[nodiscard]] bool awaits_first_data(const kv::call& what) const;
    void admit_held(time_point now);
    [[nodiscard]] bytes_view caller_of(const kv::call& what);
    [[nodiscard]] kv::error objection_to(const kv::call& what) const;
    [[nodiscard]] bool is_unchecked(const kv::call& what) const;
    void end_unchecked_streams();

    // shares.cpp
    [[nodiscard]] bool has_room(const call_turns::account& by) const;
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
    void answer_order(finished_order& what);

    // cluster_calls.cpp
    void settle_numbers(std::uint64_t cluster_by_secret);
    [[nodiscard]] bytes own_name() const;
    [[nodiscard]] bytes own_row() const;
    [[nodiscard]] bool may_publish() const;
    [[nodiscard]] newcomer choose_newcomer() const;
    void list_members(kv::call_id for_whom, server_id added = {});
    void change_members(const kv::call& what);
    void answer_status(kv::call_id for_whom);

    const kv::state& keys_;
    const key_settings& settings_;
    replica::host& host_;
    const replica::settings& server_ = host_.configured();
    replica::turn_schedule& schedule_ = host_.turns();
    service& owner_;
    bool sends_clients_away_ = true; ///< at the end of the last batch
    std::uint64_t cluster_ = 0;
    std::uint64_t own_number_ = 0;
    std::map<server_id, bytes> introductions_;
    std::map<std::uint32_t, bool> is_encrypted_; ///< by connection; see `limit_client_urls`
    call_turns turns_{
        schedule_, host_.profile(), host_.time_of_input(), [this](std::uint32_t connection) {
            reads_.take_turn(connection, header());
        }};
    delayed_calls delayed_{turns_, settings_.delayed_size_max};
    key_reads reads_;
    kv::watch_streams watches_;
    std::map<kv::call_id, stream_call> streams_;
    std::set<kv::call_id> leader_bound_;   ///< streams that end while there is no leader
    std::deque<reached_barrier> barriers_; ///< orders before them are unfinished
    std::set<kv::call_id> redirected_;     ///< they end at `redirection_due_`
    time_point redirection_due_{};
    login_tokens tokens_;
    held_calls held_{[this](std::uint32_t connection, std::size_t size, bool is_added) {
        is_added ? turns_.hold(connection, size) : turns_.release(connection, size);
    }};
    password_queue passwords_;
    rate_limited_log failed_logins_{1};
    bool is_auth_enabled_; ///< as of the last finished order
    lock_service locks_;
    std::deque<std::pair<std::int64_t, kv::call_id>> awaiting_sweep_; ///< with their revisions
    std::unordered_map<kv::call_id, bytes> swept_answers_; ///< of those that are not gone
    std::vector<kv::call_output> output_;
    lease_calls lease_calls_{keys_, settings_, host_, owner_, *this, reads_, output_};
    maintenance_calls maintenance_{keys_, host_, owner_, *this, reads_, output_};
    range_streams ranges_{keys_, turns_, output_};
};

} // namespace conclave::etcd
