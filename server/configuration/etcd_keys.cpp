/// Declares the keys about etcd clients.
#include "server/configuration/key_topics.hpp"

#include <conclave/text.hpp>

#include <algorithm>

namespace conclave::configuration {

using namespace rules;

namespace {

key_rule compaction_mode(std::string name, bool& by_revision) {
    return custom(
               std::move(name),
               [&by_revision](std::string_view, std::string_view value) {
                   return store(parse_choice(value, "revision", "periodic"), by_revision);
               }
    ).shown_by([&by_revision] { return by_revision ? "revision" : "periodic"; });
}

/// Go's client cannot parse a version with fewer parts, and the API server none with a leading
/// zero.
key_rule release_number(std::string name, bytes& target) {
    const auto is_number = [](std::string_view part) {
        const auto read = conclave::text::to_number<std::uint16_t>(part);
        return read && std::to_string(*read) == part;
    };
    const auto apply = [is_number, &target](std::string_view, std::string_view value) {
        const auto parts = conclave::text::split(value, '.');
        if (parts.size() != 3 || !std::ranges::all_of(parts, is_number)) {
            return key_rule::outcome{unexpected{fmt::format(
                "'{}' is not a version of three numbers, such as {}", value, etcd::default_version
            )}};
        }
        target = value;
        return key_rule::outcome{};
    };
    return custom(std::move(name), apply).shown_by([&target] { return target; });
}

std::string retention_text(const settings& values) {
    const etcd::key_settings& keys = values.core.keys;
    if (values.etcd.compacts_by_revision) {
        return std::to_string(keys.compaction_revision_count);
    }
    const std::int64_t period = keys.compaction_period.count();
    return period == 0 ? "0" : fmt::format("{}ms", period);
}

} // namespace

key_topic etcd_keys(draft& into) {
    etcd_options& etcd = into.values.etcd;
    auto& service = into.values.core.keys;
    const auto& first_listeners = etcd.listeners.empty() ? etcd.secure_listeners : etcd.listeners;
    const auto keep_retention = [&into](std::string_view /*key*/, std::string_view value) {
        into.etcd_compaction_retention = value; // `settle_etcd` reads it, once the mode is known
        return key_rule::outcome{};
    };
    const auto show_retention = std::bind_front(retention_text, std::cref(into.values));
    std::vector<key_row> keys{
        {port("etcd.clientPort", into.etcd_client_port, etcd.listeners).set_in_sample("2379"),
         "Port for the etcd v3 API. It serves gRPC, JSON over HTTP, /health, /version and "
         "/metrics. If unset, the server does not open this port."},
        {address("etcd.clientPortAddress", into.etcd_client_port_address, first_listeners)
             .by_default("127.0.0.1"),
         "Address on which the server listens for etcd clients. It accepts the same values as "
         "clientPortAddress."},
        {port("etcd.secureClientPort", into.etcd_secure_client_port, etcd.secure_listeners),
         "Port for etcd clients with TLS, in addition to etcd.clientPort or instead of it. "
         "Requires ssl.keyStore.location."},
        {words("etcd.listenClientUrls", etcd.listen_urls),
         "Additional URLs on which the server listens for etcd clients, separated by commas, such "
         "as https://10.0.0.1:2379,http://127.0.0.1:2379. An https URL requires "
         "ssl.keyStore.location."},
        {words("etcd.listenMetricsUrls", etcd.metrics_urls),
         "URLs that serve only /metrics, /health, /livez and /readyz, in the same format as "
         "etcd.listenClientUrls. With an http URL, probes need no certificate."},
        {flag("etcd.portUnification", etcd.ports_are_unified),
         "Accept TLS on etcd.clientPort as well."},
        {choice("etcd.clientAuth", etcd.authentication, client_auths),
         "Whether etcd clients must present a certificate: need, want or none, as for "
         "ssl.clientAuth. The values need and want require ssl.trustStore.location."},
        {flag("etcd.certificateIsLogin", etcd.certificate_is_login),
         "Use the common name of a client certificate as the etcd user name. If false, a "
         "certificate only allows the client to connect, and grants no permissions."},
        {words("etcd.cors", etcd.cors_origins),
         "Origins of the web pages that may call the JSON gateway, separated by commas, such as "
         "https://example.org. * allows all origins, except on connections with a client "
         "certificate. If unset, no other origin is allowed."},
        {text("etcd.name", service.member_name),
         "Name of this server in the member list. If unset, the name is server.N, where N is the "
         "server id."},
        {words("etcd.advertiseClientUrls", service.client_urls),
         "Client URLs of this server in the member list, separated by commas, such as "
         "http://host:2379. If unset, the server combines its etcd client ports with the address "
         "in its own server line. If there is no server line, or the line has a loopback address, "
         "the server uses etcd.clientPortAddress instead."},
        {release_number("etcd.announcedVersion", service.announced_version),
         "The etcd version that Status, /version and the metrics report. Change it only if a "
         "client requires a different version. The setting does not change which calls the server "
         "serves."},
        {flag("etcd.reconfigEnabled", service.reconfig_enabled),
         "Allow etcd clients to change the membership (etcdctl member add, remove, update and "
         "promote). A new member receives all keys and all znodes, so enable authentication first. "
         "With authentication, these calls require the root role."},
        {number(
             "etcd.quotaBackendBytes", service.quota, -1, std::numeric_limits<std::int64_t>::max()
         ),
         "Maximum size in bytes of all keys and values, including their history. A write that "
         "would exceed this quota raises the NOSPACE alarm. While the alarm is active, the server "
         "allows only reads, deletions and compactions. 0 selects the default, and -1 means no "
         "limit."},
        {flag("etcd.quotaAlwaysCountsHistory", service.quota_always_counts_history),
         "Count the history toward the quota even if release 0.2.0 has written keys to the store. "
         "If false, only the latest values in such a store count, as they did in release 0.2.0."},
        {number("etcd.maxRequestBytes", service.request_size_max, 1'024, kv::write_size_ceiling),
         "Maximum size in bytes of a request that changes keys, up to 33554432. Other clients wait "
         "while the server writes a large request."},
        {number("etcd.maxTxnOps", service.txn_operation_count_max, 1, kv::operation_count_ceiling),
         "Maximum number of comparisons in a transaction, and of operations in each of its "
         "branches, up to 100000. Other clients wait while the server checks a large transaction."},
        {compaction_mode("etcd.autoCompactionMode", etcd.compacts_by_revision),
         "Unit of etcd.autoCompactionRetention. With periodic, the retention is a duration. With "
         "revision, it is a number of revisions."},
        {custom("etcd.autoCompactionRetention", keep_retention).shown_by(show_retention),
         "How much key history automatic compaction keeps: a duration such as 72h or 1h30m, or a "
         "number of revisions. A duration without a unit is in hours. With 0, the server keeps all "
         "history until a client compacts it."},
        {number(
             "etcd.watchProgressNotifyInterval",
             service.watches.progress_interval,
             1,
             int_max,
             unit::seconds
         ),
         "Time in seconds after which a watch without events gets a progress notification, if the "
         "watch requested such notifications."},
        {number("etcd.authTokenTtl", service.token_time_to_live, 1, int_max, unit::seconds),
         "Time in seconds after which a login token expires if it is not used."},
        {number("etcd.bcryptCost", etcd.bcrypt_cost, 4, 16),
         "The bcrypt cost for new passwords, from 4 to 16. Each step doubles the time that a login "
         "takes. At cost 10, a login takes about 60 ms."},
        {flag("etcd.anonymousMemberList", service.lists_members_without_login),
         "Whether clients may list the members without a login while authentication is enabled. "
         "Patroni needs this."},
        {number("etcd.maxConnections", etcd.network.connection_count_max, 0),
         "Maximum number of etcd client connections. At the limit, a new connection replaces a "
         "connection that has sent nothing for a second since it was opened. With 0, the server "
         "derives the maximum from the open file limit, of which clients get a share."},
    };
    return {"etcd clients", std::move(keys)};
}

} // namespace conclave::configuration
