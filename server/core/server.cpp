#include "server/core/server.hpp"

namespace conclave::core {

using conclave::replica::instant;

/// The services know of each other only through the functions that they are given here.
server::server(const settings& configured, rows::table_reader& base)
    : replica(configured, std::chrono::milliseconds{configured.session_timeout_ms_max}, base)
    , configured_protections_(configured.protections)
    , has_etcd_port_(configured.has_etcd_port)
    , zookeeper_(
          configured,
          state_rows(),
          port(),
          [this](bytes_view prefix, const auto& limits) { etcd_.set_budget(prefix, limits); },
          [this] { return protections().are_keys_closed; }
      )
    , etcd_(
          configured.keys,
          state_rows(),
          port(),
          [this] {
              return zookeeper_.lets_anyone_reconfigure() &&
                     access::may_see_nodes(protections(), {});
          }
      )
    , tenants_({configured, configured.keys, configured.tenant_client_urls}, state_rows(), port()) {
    attach(tenants_); // first, because the services of `default` divide all the rest among them
    attach(etcd_);
    attach(zookeeper_);
}

/// A member without an etcd port holds the keys too, and cannot know how the others protect them.
access::policy server::protections(const tenants::tenant* of) const {
    if (of != nullptr) {
        access::policy own = access::within_tenant(configured_protections_);
        own.are_keys_closed = of->etcd().keys().access().is_enabled();
        return own;
    }
    access::policy now = configured_protections_;
    now.are_keys_closed |=
        etcd_.keys().access().is_enabled() || (!has_etcd_port_ && etcd_.keys().is_active());
    return now;
}

// ---- the connections of any tenant ----

server::connected server::connect(bytes_view tenant, zookeeper::peer_address peer, instant now) {
    if (tenant.empty()) {
        return {zookeeper_.on_connect(std::move(peer), now)};
    }
    port().begin_input(now);
    const zookeeper::connection_id id = zookeeper_.draw_connection_id();
    tenants::tenant* const admitted = tenants_.admit(tenant, zookeeper::text_of(peer));
    tenants_.zookeeper_connections().open(id, admitted);
    if (admitted != nullptr) {
        admitted->zookeeper().on_connect(id, std::move(peer), now);
    }
    return {id, admitted != nullptr};
}

void server::disconnect(zookeeper::connection_id gone) {
    zookeeper_of(gone).on_disconnect(gone);
    tenants_.zookeeper_connections().close(gone);
}

zookeeper::service& server::zookeeper_of(zookeeper::connection_id connection) {
    tenants::tenant* const own = tenants_.zookeeper_connections().wake(connection);
    return own != nullptr ? own->zookeeper() : zookeeper_;
}

const zookeeper::service& server::zookeeper_of(zookeeper::connection_id connection) const {
    const tenants::tenant* const own = tenants_.zookeeper_connections().find(connection);
    return own != nullptr ? own->zookeeper() : zookeeper_;
}

bool server::open_calls(bytes_view tenant, std::uint32_t connection, bytes_view peer, instant now) {
    if (tenant.empty()) {
        return true;
    }
    port().begin_input(now);
    const tenants::tenant* const admitted = tenants_.admit(tenant, peer);
    tenants_.etcd_connections().open(connection, admitted);
    return admitted != nullptr;
}

void server::close_calls(std::uint32_t connection) {
    if (etcd::service* const own = etcd_of(connection)) {
        own->on_connection_closed(connection);
    }
    tenants_.etcd_connections().close(connection);
}

etcd::service* server::etcd_of(std::uint32_t connection) {
    if (!tenants_.etcd_connections().contains(connection)) {
        return &etcd_;
    }
    tenants::tenant* const own = tenants_.etcd_connections().wake(connection);
    return own != nullptr ? &own->etcd() : nullptr;
}

const etcd::service* server::etcd_of(std::uint32_t connection) const {
    if (!tenants_.etcd_connections().contains(connection)) {
        return &etcd_;
    }
    const tenants::tenant* const own = tenants_.etcd_connections().find(connection);
    return own != nullptr ? &own->etcd() : nullptr;
}

void server::on_password_result(const kv::password_result& done, instant now) {
    if (done.tenant == tenant_id{}) {
        etcd_.on_password_result(done, now);
    } else if (tenants::tenant* const own = tenants_.wake(done.tenant)) {
        own->etcd().on_password_result(done, now);
    }
}

tenants::etcd_port_work server::take_etcd_port_work() {
    etcd_port_work_.passwords.append_range(etcd_.take_password_tasks());
    etcd_port_work_.snapshots.append_range(etcd_.take_snapshot_calls());
    return std::exchange(etcd_port_work_, {});
}

// ---- the whole server ----

void server::take_outputs(outputs& into, instant now) {
    end_batch(into, now);
    zookeeper_.take_outputs(into.clients, into.logins);
    etcd_.take_outputs(into.calls);
    tenants_.take_outputs({into.clients, into.logins, into.calls, etcd_port_work_});
    into.revocations = zookeeper_.take_revocations();
}

void server::begin_stop(instant now) {
    resign(now);
    zookeeper_.begin_stop();
    tenants_.begin_stop();
}

status server::current_status(instant now) const {
    return {own_status(now), zookeeper_.current_status()};
}

counters server::statistics() const {
    return {counted(), zookeeper_.statistics(), etcd_.call_counts()};
}

void server::reset_statistics() {
    reset_counters();
    zookeeper_.reset_statistics();
    etcd_.reset_statistics();
}

} // namespace conclave::core
