/// The service for etcd clients: their keys, leases, watches, locks and users.
#pragma once

#include "server/core/etcd/kv/state/txn_cost.hpp"
#include "server/core/etcd/service/key_calls.hpp"
#include "server/core/etcd/service/key_quota.hpp"
#include "server/core/etcd/service/leases/expired_leases.hpp"
#include "server/core/etcd/service/order_encoding.hpp"
#include "server/core/etcd/service/read_stall.hpp"

#include <conclave/rate_limited_log.hpp>

#include <array>
#include <deque>
#include <functional>
#include <span>
#include <vector>

namespace conclave::etcd {

/// `key_calls` follows each call from its arrival to its answer. This class joins it to the
/// replica, and is the only writer of the keys: it makes the orders of writes, and applies them.
///
/// Core thread only.
class service final : public replica::service {
public:
    /// `rows` and `host` must outlive this. `are_members_open`: see `plan_members`.
    /// @throws rows::corrupt_state if a row is damaged
    service(
        key_settings configured,
        rows::write_buffer& rows,
        replica::host& host,
        std::function<bool()> are_members_open
    );

    // ---- calls ----

    /// Begins calls of one connection, which come in any order: the first, and the following ones
    /// as long as `wants_call` holds. Each gets outputs until one of them ends it.
    /// @return how many it has begun
    std::size_t on_calls(std::span<const kv::call> calls, replica::instant now);

    /// The client of a stream has sent one more message. No effect if the stream is over.
    void on_call_message(kv::call_id from, bytes_view message, replica::instant now);

    /// So many bytes of a stream's messages were handed to its socket.
    void on_call_sent(kv::call_id of, std::size_t size, replica::instant now);

    /// The client has given up, or its time is over. To be called for calls that have not ended.
    void on_call_gone(kv::call_id gone, replica::instant now);

    /// The checkpoint that ends next leaves the shrinking of its file to further ones.
    void note_unfinished_shrinking() { calls_.maintenance().note_unfinished_shrinking(); }

    [[nodiscard]] maintenance_calls& maintenance() { return calls_.maintenance(); }

    /// No more calls will come, and `on_call_gone` was called for those that had not ended.
    void on_connection_closed(std::uint32_t connection) { calls_.on_connection_closed(connection); }

    /// A tenant is reached either by a certificate or by its own port. So the member list shows
    /// that connection only the URLs with TLS, or only those without.
    void limit_client_urls(std::uint32_t connection, bool is_encrypted) {
        calls_.limit_client_urls(connection, is_encrypted);
    }

    void set_budget(bytes_view prefix, const replica::budget_limits& limits) {
        calls_.set_budget(prefix, limits);
    }

    void set_tenant_budget(replica::prefix_budgets::tenant_budget& whole) {
        calls_.turns().budgets().set_tenant(whole);
    }

    /// Replaces these three values of the settings.
    void set_limits(
        std::int64_t quota, std::chrono::milliseconds compaction_period, std::int64_t revision_count
    );

    /// The id by which etcd clients know that server.
    [[nodiscard]] std::uint64_t number_of(server_id member) const {
        return calls_.number_of(member);
    }

    /// True if the replicated state has the name and the client URLs of this server.
    [[nodiscard]] bool is_published() const { return calls_.is_published(); }

    /// Until the first write of an etcd client, members publish nothing, and tell each other their
    /// names and client URLs outside of the log. Returns an encoded `kv::member`; empty afterwards.
    [[nodiscard]] bytes introduction() const { return calls_.introduction(); }

    void on_introduction(server_id from, bytes_view row) { calls_.on_introduction(from, row); }

    /// The name that the token or certificate of a call proves, for operators; empty: none.
    [[nodiscard]] bytes user_of(const kv::call& what) const { return calls_.user_of(what); }

    /// Passwords for another thread. To be called after each batch; each needs a result.
    [[nodiscard]] std::vector<kv::password_task> take_password_tasks();
    void on_password_result(const kv::password_result& done, replica::instant now);

    /// False while the call or the message should wait, because its connection has had its turn or
    /// too much is in flight. Ask again after each `take_outputs`. Streams always may begin, and
    /// their messages never wait for calls.
    [[nodiscard]] bool wants_call(const kv::call& what) const { return calls_.wants(what); }

    [[nodiscard]] bool wants_message(kv::call_id from) const { return calls_.wants_message(from); }

    /// False while so much is in flight that the large writes of all clients wait.
    [[nodiscard]] bool wants_calls() const;

    /// The Snapshot calls that were admitted. The owner answers them from a checkpoint.
    [[nodiscard]] std::vector<kv::call_id> take_snapshot_calls() {
        return calls_.maintenance().take_snapshot_calls();
    }

    void take_outputs(std::vector<kv::call_output>& into) { calls_.take_output(into); }

    // ---- queries ----

    [[nodiscard]] const key_settings& configured() const { return settings_; }

    [[nodiscard]] const kv::state& keys() const { return keys_; }

    /// Counts the connections that have made a call.
    [[nodiscard]] std::size_t connection_count() const { return calls_.turns().connection_count(); }

    [[nodiscard]] const key_quota& quota() const { return quota_; }

    [[nodiscard]] const kv::watch_streams& key_watches() const { return calls_.watches(); }

    [[nodiscard]] const lease_registry& leases() const { return calls_.lease_part().leases(); }

    [[nodiscard]] const replica::prefix_budgets& budgets() const {
        return calls_.turns().budgets();
    }

    [[nodiscard]] const expired_leases& expired() const { return expired_; }

    /// The age of the oldest unfinished order. Zero if that is a long one, which delays all members
    /// alike.
    [[nodiscard]] std::chrono::milliseconds order_lag() const;

    /// By `kv::method`, since the start or the last reset.
    [[nodiscard]] const std::array<std::int64_t, kv::method_numbers>& call_counts() const {
        return call_counts_;
    }

    void reset_statistics() { call_counts_ = {}; }

private:
    friend class key_calls;
    friend class lease_calls;
    friend class maintenance_calls;

    /// An order that takes long, and what its end will cause.
    struct unfinished_order {
        zxid at;
        kv::call_id from; ///< all zero: no client of this server
        kv::method what{};
        bool is_physical = false; ///< a compaction whose client waits for the space
        server_id origin{};
        std::int64_t time_ms = 0;   ///< of its entry
        bytes key{};                ///< its first bytes, for the profile
        kv::lease_id revoked{};     ///< 0: none
        std::size_t step_count = 0; ///< so far
        std::size_t row_count = 0;  ///< that its later turns have added to the next checkpoint
    };

    // service.cpp
    [[nodiscard]] rows::digest digest() const override;

    [[nodiscard]] bool has_client_data() const override {
        return keys_.revision() > 1 || !keys_.access().users().empty() ||
               !keys_.access().roles().empty();
    }

    void on_start() override;
    void save() override;
    [[nodiscard]] bool has_swept_enough() const;
    [[nodiscard]] bool is_sweep_due() const;
    void sweep();
    void on_checkpoint(bool succeeded) override;
    void expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const override;
    [[nodiscard]] bool has_work() const override;
    void work() override;
    [[nodiscard]] bool is_waiting() const override;
    [[nodiscard]] bool on_message(server_id from, bytes_view frame) override;
    void before_resending(replica::new_contact why) override;
    void after_resending(replica::new_contact why) override;
    void on_restored(epoch first) override;
    void on_applied() override;
    void on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) override;
    void on_barrier_confirmed(std::uint64_t token, std::uint64_t subject) override;
    [[nodiscard]] bool submit_gathered() override;
    void end_batch() override;
    void on_tick() override;
    void propose_due() override;
    [[nodiscard]] time_point next_deadline(time_point latest) const override;

    // orders.cpp
    /// `from`: all zero if no call waits for it. `user`: an encoded `kv::caller`.
    /// @return its sequence number; 0 if it is refused
    std::uint64_t
    submit_order(kv::call_id from, kv::method what, bytes_view user, bytes_view request);
    [[nodiscard]] replica::work work_of(kv::method what, bytes_view request) const;
    [[nodiscard]] bool takes(const replica::forwarded_request& request) const override;
    [[nodiscard]] bool changes_members(const replica::forwarded_request& request) const override;
    [[nodiscard]] bool can_decide(const replica::forwarded_request& request) const override;
    [[nodiscard]] bool may_change_alarms(const decision& next) const;
    [[nodiscard]] bool prepare(const replica::write_request& asked) override;
    [[nodiscard]] bool count_rows(const replica::write_request& asked);
    [[nodiscard]] decision decide(const replica::write_request& asked);
    [[nodiscard]] bool escapes_alarm(kv::method what, bytes_view request) const;
    [[nodiscard]] result<zab::membership, verdict> plan_members(const replica::write_request& asked
    );
    void propose_order(kv::method what, bytes_view request);
    [[nodiscard]] bool takes(const zab::entry& committed) const override;
    void apply(const zab::entry& committed, replica::own_write* own) override;
    void apply_order(const zab::entry& committed, const kv::order& what, kv::call_id from);
    void queue_order(unfinished_order order, const kv::order& what);
    void on_members_changed(replica::own_write& own) override;

    void on_leadership_ended() override { counting_.reset(); }

    [[nodiscard]] bool is_short(const unfinished_order& which) const;
    [[nodiscard]] bool may_continue_order() const;
    void continue_orders();
    std::size_t finish_order(const unfinished_order& which, kv::outcome result);

    [[nodiscard]] bool is_being_revoked(kv::lease_id which) const {
        return revocations_.contains(which) || proposed_revocations_.contains(which);
    }

    [[nodiscard]] replica::unfinished_entries unfinished() const override;

    /// The orders from before the start are finished. Their clients may have had their answers.
    [[nodiscard]] bool has_recovered() const {
        return unfinished_orders_.empty() || unfinished_orders_.front().at > recovered_up_to_;
    }

    [[nodiscard]] zxid orders_finished_up_to() const;
    void note_lease_expiry(bytes_view revocation);

    key_settings settings_;
    replica::host& host_;
    const replica::instant& now_ = host_.time_of_input();
    std::function<bool()> are_members_open_;
    const rows::write_buffer& rows_;
    kv::state keys_;
    key_calls calls_;
    key_quota quota_{
        keys_, keys_.used(), calls_.lease_part().leases(), settings_, host_.tenant().name};
    std::deque<unfinished_order> unfinished_orders_;
    std::multiset<kv::lease_id> revocations_;          ///< among those
    std::multiset<kv::lease_id> proposed_revocations_; ///< by this leader, and not applied
    replica::account of_orders_;                       ///< for their waits for the disk
    replica::account of_sweep_{.requester = rows::requester::compaction};
    replica::account of_counting_;
    std::optional<kv::txn_cost> counting_; ///< of the write that is being prepared
    zxid recovered_up_to_;
    epoch keys_begun_in_; ///< in which this leader has proposed the first order
    zxid alarm_proposal_; ///< the newest entry of this leader that may raise or end an alarm
    zxid alarm_order_;    ///< the newest committed order about an alarm

    // See `key_settings::sweep_pause`.
    time_point last_call_{}; ///< or the last order
    time_point sweep_due_{};
    read_stall stall_of_orders_;
    std::size_t sweep_debt_ = 0;  ///< steps that follow without a pause, for the latest writes
    std::int64_t swept_size_ = 0; ///< bytes since sweeping last asked for a checkpoint

    // For operators.
    std::array<std::int64_t, kv::method_numbers> call_counts_{};
    expired_leases expired_;
    time_point last_queued_{};    ///< when the newest unfinished order was committed here
    rate_limited_log complaints_; ///< lines that clients can cause as often as they like
};

} // namespace conclave::etcd
