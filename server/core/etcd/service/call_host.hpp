/// The services of the replica that calls of etcd clients need.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/replica/peer_message.hpp"
#include "server/core/replica/sync_requests.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"

#include <cstdint>

#include "conclave/types.hpp"

namespace conclave::replica {

/// The part that a server has in its ensemble at a moment.
struct ensemble_place {
    bool is_leading = false;
    bool is_following = false;
    bool is_alone = false; ///< standalone
    server_id leader;
    epoch current;
    bool leader_has_keys = false; ///< it runs a version with this API
    zxid applied;                 ///< all orders up to here are finished

    [[nodiscard]] bool is_serving() const { return is_leading || is_following; }
};

/// Port: implemented by the replica, and by tests.
class call_host {
public:
    virtual ~call_host() = default;

    [[nodiscard]] virtual ensemble_place place() const = 0;

    [[nodiscard]] virtual const zab::membership& members_in_force() const = 0;

    /// True while this server refuses puts because of a full disk.
    [[nodiscard]] virtual bool refuses_growth() const = 0;

    [[nodiscard]] virtual bool has_quota_alarm() const = 0;

    /// Nothing before the first epoch.
    [[nodiscard]] virtual std::optional<secret> ensemble_secret() const = 0;

    /// The wall clock at the current input.
    [[nodiscard]] virtual std::int64_t wall_ms() const = 0;

    /// Passes a write on to the leader. Its outcome comes by `key_calls::on_finished_order`.
    /// `from`: all zero if no call waits for it. `user`: an encoded `kv::caller`.
    virtual void
    submit_order(kv::call_id from, kv::method what, bytes_view user, bytes_view request) = 0;

    /// Withdraws the write of that call, unless a leader may have it already.
    virtual void abandon_order(kv::call_id of) = 0;

    /// Proposes a write that no client asked for. Precondition: this server leads and may propose.
    virtual void propose_order(kv::method what, bytes_view request) = 0;

    /// `key_calls::on_barrier` tells when it is reached. The next leader gets it again.
    /// @return its token
    virtual std::uint64_t request_barrier(barrier_use what_for) = 0;

    /// Begins to transfer the leadership. @return false if that is not possible now
    [[nodiscard]] virtual bool begin_hand_over(server_id to) = 0;

    virtual void send(server_id to, const peer_message& what) = 0;
};

} // namespace conclave::replica
