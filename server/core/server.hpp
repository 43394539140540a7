/// The deterministic server: everything between the sockets and the disk.
#pragma once

#include "server/core/etcd/service/service.hpp"
#include "server/core/outputs.hpp"
#include "server/core/replica/replica.hpp"
#include "server/core/settings.hpp"
#include "server/core/status.hpp"
#include "server/core/tenants/router.hpp"
#include "server/core/zookeeper/service/service.hpp"

namespace conclave::core {

/// A replica with the services of both protocols, for each tenant. The disk, the other servers and
/// the clock give their inputs to the replica; clients give theirs to a service.
///
/// Core thread only.
class server final : public replica::replica {
public:
    /// Opens the state of the checkpoint that `base` reads.
    /// @throws rows::corrupt_state if a row of it is damaged
    server(const settings& configured, rows::table_reader& base);

    // ---- the tenant `default` ----

    [[nodiscard]] zookeeper::service& zookeeper() { return zookeeper_; }

    [[nodiscard]] const zookeeper::service& zookeeper() const { return zookeeper_; }

    [[nodiscard]] etcd::service& etcd() { return etcd_; }

    [[nodiscard]] const etcd::service& etcd() const { return etcd_; }

    /// Those of the configuration, and those that clients have switched on. `of`: null for
    /// `default`.
    [[nodiscard]] access::policy protections(const tenants::tenant* of = nullptr) const;

    // ---- the connections of any tenant ----

    struct connected {
        zookeeper::connection_id id;
        bool is_admitted = true; ///< false: the owner must close it, and give no input
    };

    /// A ZooKeeper client has connected. `tenant`: the one that it has selected; empty: `default`.
    [[nodiscard]] connected
    connect(bytes_view tenant, zookeeper::peer_address peer, conclave::replica::instant now);
    void disconnect(zookeeper::connection_id gone);

    /// The service for the inputs of that connection. If its tenant is deleted, this is a service
    /// that does not know the connection, and so ignores them.
    [[nodiscard]] zookeeper::service& zookeeper_of(zookeeper::connection_id connection);
    [[nodiscard]] const zookeeper::service& zookeeper_of(zookeeper::connection_id connection) const;

    /// An etcd client has connected. @return false if the owner must close the connection
    [[nodiscard]] bool open_calls(
        bytes_view tenant, std::uint32_t connection, bytes_view peer, conclave::replica::instant now
    );

    /// In place of `etcd::service::on_connection_closed`; also for a connection that was refused.
    void close_calls(std::uint32_t connection);

    /// The service for the calls of that connection. Null if it was refused, or its tenant is
    /// deleted.
    [[nodiscard]] etcd::service* etcd_of(std::uint32_t connection);
    [[nodiscard]] const etcd::service* etcd_of(std::uint32_t connection) const;

    void on_password_result(const kv::password_result& done, conclave::replica::instant now);

    /// Of all tenants. To be called after `take_outputs`.
    [[nodiscard]] tenants::etcd_port_work take_etcd_port_work();

    [[nodiscard]] tenants::router& tenants() { return tenants_; }

    [[nodiscard]] const tenants::router& tenants() const { return tenants_; }

    // ---- the whole server ----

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
    tenants::router tenants_;
    tenants::etcd_port_work etcd_port_work_;
};

} // namespace conclave::core
