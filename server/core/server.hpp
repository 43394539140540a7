/// The deterministic server: everything between the sockets and the disk.
#pragma once

#include "server/core/etcd/service/service.hpp"
#include "server/core/outputs.hpp"
#include "server/core/replica/replica.hpp"
#include "server/core/settings.hpp"
#include "server/core/status.hpp"
#include "server/core/zookeeper/service/service.hpp"

namespace conclave::core {

/// A replica with the services of both protocols. The disk, the other servers and the clock give
/// their inputs to the replica; clients give theirs to a service.
///
/// Core thread only.
class server final : public replica::replica {
public:
    /// Opens the state of the checkpoint that `base` reads.
    /// @throws rows::corrupt_state if a row of it is damaged
    server(const settings& configured, rows::table_reader& base);

    [[nodiscard]] zookeeper::service& zookeeper() { return zookeeper_; }

    [[nodiscard]] const zookeeper::service& zookeeper() const { return zookeeper_; }

    [[nodiscard]] etcd::service& etcd() { return etcd_; }

    [[nodiscard]] const etcd::service& etcd() const { return etcd_; }

    /// Those of the configuration, and those that clients have switched on.
    [[nodiscard]] access::policy protections() const;

    /// To be called after each batch of inputs.
    void take_outputs(outputs& into, conclave::replica::instant now);

    /// Resigns, and closes the connections of ZooKeeper clients after their accepted writes.
    void begin_stop(conclave::replica::instant now);

    [[nodiscard]] status current_status(conclave::replica::instant now) const;

    /// Copies some ten kilobytes. The path of a request asks its service instead.
    [[nodiscard]] counters statistics() const;
    void reset_statistics();

private:
    const access::policy configured_protections_;
    const bool has_etcd_port_;
    zookeeper::service zookeeper_;
    etcd::service etcd_;
};

} // namespace conclave::core
