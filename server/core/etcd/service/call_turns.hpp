/// The share of the core thread that each connection of etcd clients has (decision 15).
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"
#include "server/core/replica/load_profile.hpp"
#include "server/core/replica/prefix_budgets.hpp"
#include "server/core/replica/turn_schedule.hpp"

#include <unordered_map>

namespace conclave::etcd {

/// Keeps the accounts of the connections and the budgets of key prefixes. The server's own calls
/// and those of closed connections share one account.
///
/// Owner: `key_calls`; core thread only.
class call_turns {
public:
    struct account {
        replica::account calls;
        replica::account messages; ///< apart, so that no renewal waits for a long read
        bytes address = "server";
        std::size_t waiting_size = 0; ///< bytes of its calls that have not begun
        /// So many of its writes of unknown cost count as one, because the last ones were cheap.
        std::size_t cheap_count = 1;
    };

    /// The first three must outlive this. `take_turn` continues the reads of a connection.
    call_turns(
        replica::turn_schedule& schedule,
        replica::load_profile& profile,
        const replica::instant& now,
        std::function<void(std::uint32_t connection)> take_turn
    );

    /// No effect if the connection has an account.
    void open(const kv::call& first);
    void close(std::uint32_t connection);

    [[nodiscard]] bool is_open(std::uint32_t connection) const {
        return accounts_.contains(connection);
    }

    [[nodiscard]] std::size_t connection_count() const { return accounts_.size(); }

    /// That of a connection without calls so far is new.
    [[nodiscard]] const account& account_of(std::uint32_t connection) const;

    [[nodiscard]] account& writable_account(std::uint32_t connection);

    [[nodiscard]] replica::turn_schedule& schedule() { return schedule_; }

    /// A call of that size begins or ends to wait in the service.
    void hold(std::uint32_t connection, std::size_t size);
    void release(std::uint32_t connection, std::size_t size);

    /// Bytes of the calls that all connections hold.
    [[nodiscard]] std::size_t waiting_size() const { return waiting_size_; }

    [[nodiscard]] std::size_t allowance(std::uint32_t connection) const {
        return schedule_.allowance(account_of(connection).calls);
    }

    [[nodiscard]] bool wants_message(std::uint32_t connection) const {
        return schedule_.allowance(account_of(connection).messages) != 0;
    }

    /// Tells what some work was about. It is called for one in a thousand steps.
    using describer = function_ref<kv::call_summary()>;

    /// The steps of a connection's turn.
    void spend(std::uint32_t connection, std::size_t steps, describer describe);
    void spend_on_call(const kv::call& begun);
    void spend_on_message(std::uint32_t connection, std::size_t size);

    /// Only for the profile: the pace of a stream depends on what its client reads.
    void note_watch_message(const kv::call_output& sent);

    /// The steps of an order. `origin` names its server if no client of this one has sent it.
    void charge(kv::call_id from, server_id origin, std::size_t steps, describer describe);

    // ---- writes in flight, see `turn_limits::write_size_max` ----

    /// Counts the write as in flight. `sequence`: its number in the replica.
    void begin_write(const kv::call& what, bool has_unknown_cost, std::uint64_t sequence);

    /// The write is applied, which has taken so many steps.
    void note_cost(kv::call_id of, std::size_t steps);

    /// @return its sequence number; nothing unless the call is a write in flight
    std::optional<std::uint64_t> end_write(kv::call_id which);

    // ---- budgets ----

    [[nodiscard]] replica::prefix_budgets& budgets() { return budgets_; }

    [[nodiscard]] const replica::prefix_budgets& budgets() const { return budgets_; }

    void pay_answer(std::uint32_t connection, std::size_t size, describer describe);

private:
    struct write_in_flight {
        std::uint64_t sequence{};
        std::size_t size{};
        bool has_unknown_cost = false;
    };

    void connect(account& added, std::uint32_t connection);
    void sample(account& of, bytes_view address, describer describe);

    replica::turn_schedule& schedule_;
    replica::load_profile& profile_;
    const replica::instant& now_;
    std::unordered_map<std::uint32_t, account> accounts_;
    account shared_;
    std::unordered_map<kv::call_id, write_in_flight> writes_;
    std::function<void(std::uint32_t)> take_turn_;
    std::size_t waiting_size_ = 0;
    replica::prefix_budgets budgets_{replica::prefix_budgets::names::keys};
};

} // namespace conclave::etcd
