/// Facts for the admin module about the configuration, the links to other servers and the disk.
#pragma once

#include "server/configuration/configuration.hpp"
#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/net/peers/peer_status.hpp"
#include "server/storage/disk_statistics.hpp"

#include <vector>

namespace conclave {

[[nodiscard]] admin::configuration_facts
make_configuration_facts(const configuration::settings& configured);

/// "127.0.0.1:2180", with "https://" before it if the endpoint accepts nothing else.
[[nodiscard]] std::string
admin_address_text(const configuration::settings& configured, std::uint16_t port);

/// "http://127.0.0.1:2379,https://127.0.0.1:2479": the ports for etcd clients, those without TLS
/// first.
[[nodiscard]] std::string etcd_addresses_text(const configuration::etcd_options& configured);

/// The same for a tenant other than `default`: its own port, and those with TLS.
[[nodiscard]] std::string
etcd_addresses_of_tenant(const configuration::settings& configured, bytes_view tenant);

[[nodiscard]] std::vector<admin::link_facts>
make_link_facts(const std::vector<net::peer_status>& peers);

/// `name` is that of ZooKeeper's metric, such as "fsynctime".
[[nodiscard]] admin::summary make_summary(const char* name, const disk_statistics& measured);

} // namespace conclave
