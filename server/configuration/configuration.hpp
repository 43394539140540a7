/// Holds everything that an operator can decide about a server, with the defaults of ZooKeeper
/// (zookeeper-protocol 12) and of Conclave's own keys. The files *_keys.cpp say what each is for.
#pragma once

#include "server/configuration/membership.hpp"
#include "server/configuration/sasl_options.hpp"
#include "server/configuration/takeover_options.hpp"
#include "server/core/settings.hpp"
#include "server/ports/admin/api/backup_port.hpp"
#include "server/ports/admin/http/http_limits.hpp"
#include "server/ports/admin/routing/authorization.hpp"
#include "server/ports/net/peers/peer_settings.hpp"
#include "server/ports/net/sockets/settings.hpp"

#include <conclave/log_line.hpp>
#include <conclave/types.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::configuration {

/// What a read promises: order within the session, or the newest committed state.
enum class read_mode : std::uint8_t { sequential, linearizable };

using tls::client_auth;

/// How one kind of connections, those of clients or those between servers, is protected.
struct tls_options : tls::settings {
    std::string key_store_type{}; ///< as ZooKeeper's files have it; the content of the file decides
    std::string trust_store_type{};
    std::string protocol{}; ///< if `protocols` is empty
    bool verifies_host_name = true;
    bool verifies_client_host_name = false;
    bool is_from_flags = false; ///< of the program `etcd`, so messages name no key
};

/// When the server looks for damage on its disk.
struct scrub_options {
    std::chrono::milliseconds interval = std::chrono::hours{24}; ///< 0: only on request
    bool begins_at_start = false;                                ///< etcd's `InitialCorruptCheck`
};

/// A port without TLS whose connections belong to one tenant.
struct tenant_port {
    std::string tenant;
    bool is_for_etcd = false;
    endpoint at;

    friend bool operator==(const tenant_port&, const tenant_port&) = default;
};

/// The port for etcd clients. Empty listeners: there is none. The program `etcd` may give the path
/// of a Unix socket as a host.
struct etcd_options {
    std::vector<endpoint> listeners{};
    std::vector<endpoint> secure_listeners{}; ///< for TLS only
    std::vector<std::string> listen_urls{};   ///< as written; the two lists above include them
    std::vector<std::string> metrics_urls{};  ///< as written
    std::vector<endpoint> metrics_listeners{};
    std::vector<endpoint> secure_metrics_listeners{};
    bool certificate_is_login = true;
    std::vector<std::string> cors_origins{};
    bool allows_local_pages = false; ///< besides `cors_origins`
    bool port_is_optional = false;   ///< it was not asked for: it may be taken
    bool ports_are_unified = false;  ///< `listeners` take TLS as well
    client_auth authentication = client_auth::none;
    bool compacts_by_revision = false; ///< else by time
    int bcrypt_cost = 10;
    bool has_gateway = true;
    net::http2_limits http2{};
    net::network_settings network; ///< apart from what the daemon derives
};

/// The settings of a member that the program `etcd` starts. No key of a file sets them.
struct named_member_options {
    net::cluster_mark mark; ///< all zero: the server is no such member
    std::vector<endpoint> peer_listeners;
    std::vector<net::listen_address> plain_peer_listeners; ///< those of them with http
    tls::store_settings dialing_keys;                      ///< no location: those of `quorum_tls`

    [[nodiscard]] bool is_set() const { return mark != net::cluster_mark{}; }
};

/// An empty server cannot tell a first start from a member that has the data and is silent.
[[nodiscard]] inline core::settings default_core_settings() {
    core::settings made;
    made.needs_all_members = true;
    return made;
}

/// A checked configuration: `load` and its siblings fill it, nothing changes it afterwards, any
/// thread may read it. Values are resolved: no member means "take another's". The default is what
/// an empty file means, apart from `dataDir`, which a file has to name.
struct settings {
    // The settings of modules. Keys write to them directly, and the daemon adds what follows from
    // several keys or from the machine.
    /// `keys.quota` is as written: 0 for the default, -1 for none.
    core::settings core = default_core_settings();
    net::network_settings network;
    net::client_tls_settings secure_clients;
    admin::http_limits admin_limits;
    access::policy admin_access;
    admin::snapshot_command_policy admin_snapshots;

    // Identity and place.
    /// Checkpoint and `myid`; relative to the working directory.
    std::string data_directory = "conclave-data";
    /// Transaction log.
    std::string log_directory = "conclave-data";
    bool data_directory_autocreate = true; ///< false: the directories must exist
    bool database_autocreate = true;       ///< false: an empty database needs the file `initialize`
    server_id server{1};                   ///< from `myid`; 1 where there is none
    bool initialize_file_present = false;  ///< `zkServer-initialize.sh` has prepared the directory

    // Client connections.
    std::vector<endpoint> listeners{{"127.0.0.1", 2181}}; ///< empty: only secure ones
    std::vector<endpoint> secure_listeners;               ///< for TLS only
    std::vector<tenant_port> tenant_ports{};
    std::uint32_t throttle_request_count_max = 0; ///< 0: no throttle
    std::uint32_t connection_weight_local = 1;

    // Storage.
    std::uint64_t log_preallocation_kib = 65'536;
    bool force_sync = true;
    std::chrono::milliseconds fsync_warning_threshold{1'000};
    std::uint64_t log_retention_kib = 524'288; ///< log kept behind the newest checkpoint
    scrub_options scrub;

    // The tree.
    read_mode reads = read_mode::sequential;

    // Authentication.
    std::string super_digest; ///< secret: `super:` and the digest; empty: none
    bool session_requires_sasl = false;
    bool enforce_auth_enabled = false;
    std::vector<std::string> enforce_auth_schemes;
    sasl_options sasl;

    // TLS.
    tls_options client_tls;
    std::int32_t handshake_count_max = 1'000; ///< TLS handshakes at once; -1: no limit
    tls_options quorum_tls{
        {}, {}, {}, {}, /*verifies_host_name=*/true, /*verifies_client_host_name=*/true};
    bool quorum_uses_tls = false;
    bool quorum_ports_are_unified = false; ///< servers may also come without TLS, or with it
    bool quorum_certificates_are_reloaded = true;

    // Operations.
    /// "*" stands for all; ask `allows_four_letter_word`.
    std::vector<std::string> four_letter_words{"srvr"};
    conclave::log_level log_level_lowest = conclave::log_level::info;
    std::string audit_file; ///< empty: the server's log

    // The admin endpoint.
    bool admin_enabled = true;
    std::string admin_host = "127.0.0.1";
    std::uint16_t admin_port = 2180; ///< 0: any that is free
    std::string admin_command_url = "/commands";
    std::string admin_token_file;       ///< empty: there is no token
    bool admin_port_is_unified = false; ///< HTTPS as well as HTTP, with the keys of `quorum_tls`
    bool admin_forces_https = false;    ///< HTTPS alone
    bool admin_needs_client_auth = false;
    std::string metrics_provider =
        "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider"; ///< ask `has_metrics_port`
    std::string metrics_host = "127.0.0.1";
    std::uint16_t metrics_port = 7000; ///< 0: any that is free
    bool metrics_port_is_public = false;

    etcd_options etcd;
    named_member_options named;
    takeover_options takeover;

    // The ensemble; empty for a server that runs alone.
    ensemble members;
    std::string configuration_file;         ///< the one that was read; empty without one
    std::string dynamic_configuration_file; ///< empty: the members stand in the static file
    std::uint32_t init_limit_ticks = 10;
    std::uint32_t sync_limit_ticks = 5;
    /// Other servers are awaited on every address of the machine, not only on that of the own line.
    bool quorum_listens_on_all_addresses = false;
    /// How often the server tries to open its port for other servers; 0: for ever.
    std::uint32_t election_port_bind_retry = 3;
};

/// Compares the value of each key, secrets included, and what was found beside the file.
[[nodiscard]] bool operator==(const settings& left, const settings& right);

/// Whether the server is a member of an ensemble, which may have one member only, or runs alone.
[[nodiscard]] bool is_ensemble(const settings& values);

/// Whether `word` may be answered (zookeeper-protocol 11.1): `srvr` always, `isro` also where
/// read-only mode is enabled, the others by the whitelist. Does not ask whether such a word exists.
[[nodiscard]] bool allows_four_letter_word(const settings& values, std::string_view word);

/// Whether clients are asked for certificates: the scheme x509.
[[nodiscard]] bool shows_certificates(const settings& values);

/// Whether /metrics is served on a port of its own, as ZooKeeper's Prometheus provider does.
[[nodiscard]] bool has_metrics_port(const settings& values);

/// The effective configuration as `key=value` lines in the order of the keys, secrets as `***`: for
/// the log at start and for the commands that show it.
[[nodiscard]] std::vector<std::string> describe(const settings& values);

} // namespace conclave::configuration
