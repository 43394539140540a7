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
        replica::turn_account calls;
        replica::turn_account messages; ///< apart, so that no renewal waits for a long read
        bytes address = "server";
        std::uint64_t unsampled_count = 0; ///< its operations that the profile does not have
        std::size_t write_size = 0;        ///< the sum of its heavy writes
    };

    /// All three must outlive this.
    call_turns(
        replica::turn_schedule& schedule,
        replica::load_profile& profile,
        const replica::instant& now
    )
        : schedule_(schedule), profile_(profile), now_(now) {}

    /// No effect if the connection has an account.
    void open(const kv::call& first);
    void close(std::uint32_t connection);

    /// That of a connection without calls so far is new.
    [[nodiscard]] const account& account_of(std::uint32_t connection) const;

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

    void begin_write(const kv::call& what);

    /// No effect unless the call is a heavy write.
    void end_write(kv::call_id which);

    [[nodiscard]] bool has_writes() const { return !heavy_writes_.empty(); }

    // ---- budgets ----

    [[nodiscard]] replica::prefix_budgets& budgets() { return budgets_; }

    [[nodiscard]] const replica::prefix_budgets& budgets() const { return budgets_; }

    void pay_answer(std::size_t size, describer describe);

private:
    [[nodiscard]] account& writable_account(std::uint32_t connection);
    void sample(account& of, bytes_view address, describer describe);

    replica::turn_schedule& schedule_;
    replica::load_profile& profile_;
    const replica::instant& now_;
    std::unordered_map<std::uint32_t, account> accounts_;
    account shared_;
    std::unordered_map<kv::call_id, std::size_t> heavy_writes_; ///< with their sizes
    replica::prefix_budgets budgets_{replica::prefix_budgets::names::keys};
};

} // namespace conclave::etcd
