/// The watches of ZooKeeper clients, and the way of their events.
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/zookeeper/service/status.hpp"
#include "server/core/zookeeper/sessions/client_table.hpp"
#include "server/core/zookeeper/sessions/watch_table.hpp"
#include "server/core/zookeeper/tree/access_control.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

namespace conclave::zookeeper {

/// The events of an entry leave after it is whole, so no client learns of a part of it. Each
/// watcher pays for its copy and for the check of its rights, in its own turns.
///
/// Invariant: after each batch, watches and unsent events fit into `flow_limits::watch_size_max`.
/// Owner: the service; core thread only.
class watch_events {
public:
    /// All must outlive this.
    watch_events(
        replica::host& host,
        client_table& clients,
        const tree::tree& nodes,
        const tree::access_settings& access,
        counters& counted
    )
        : turns_(host.turns())
        , size_max_(host.configured().flow.watch_size_max)
        , clients_(clients)
        , nodes_(nodes)
        , access_(access)
        , counters_(counted) {}

    [[nodiscard]] session::watch_table& watches() { return watches_; }

    [[nodiscard]] const session::watch_table& watches() const { return watches_; }

    /// Triggers the watches. One-shot watches end, also if their client may not read the node
    /// (zookeeper-protocol 8.7). @return the steps that it has taken
    std::size_t trigger(zxid at, event_type type, bytes_view path, bytes_view acl);

    /// To be called before any reply shows the entry.
    void end_entry();

    /// Continues with the queued events of that connection.
    void take_turn(connection& of);

    /// The connection is gone, or loses its watches and events.
    void forget(connection& gone);

    [[nodiscard]] bool has_work() const { return !dropped_.empty() || watches_.is_counting(); }

    void work();

    /// Closes the connections that hold most, while memory is short.
    void end_batch();

private:
    [[nodiscard]] std::size_t write(connection& to, const entry_events::event& next, bytes& into);
    [[nodiscard]] std::shared_ptr<const entry_events> share_present();
    [[nodiscard]] std::size_t size() const;

    replica::turn_schedule& turns_;
    const std::size_t size_max_;
    client_table& clients_;
    const tree::tree& nodes_;
    const tree::access_settings& access_;
    counters& counters_;
    session::watch_table watches_;
    std::vector<connection_id> dropped_; ///< gone, except for some of their watches
    entry_events present_;
    std::vector<connection_id> notified_; ///< of the present entry
    std::size_t queue_size_ = 0;          ///< the sum of `event_queue::own_size`
    /// Of the entries in queues. They may outlive this.
    std::shared_ptr<std::size_t> shared_size_ = std::make_shared<std::size_t>(0);
};

} // namespace conclave::zookeeper
