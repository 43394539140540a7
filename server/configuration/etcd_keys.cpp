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
         "Port for clients of etcd's API version 3: gRPC, JSON over HTTP, /health, /version, "
         "/metrics. Not set: none. In an ensemble, keys can be written once all servers have a "
         "version with this API; older versions cannot read the data then."},
        {address("etcd.clientPortAddress", into.etcd_client_port_address, first_listeners)
             .by_default("127.0.0.1"),
         "Address for etcd clients. Values as clientPortAddress."},
        {port("etcd.secureClientPort", into.etcd_secure_client_port, etcd.secure_listeners),
         "Port for etcd clients with TLS, in addition to etcd.clientPort or instead of it. "
         "Requires ssl.keyStore.location."},
        {words("etcd.listenClientUrls", etcd.listen_urls),
         "Further addresses for etcd clients, separated by commas: "
         "https://10.0.0.1:2379,http://127.0.0.1:2379. An https URL requires "
         "ssl.keyStore.location."},
        {words("etcd.listenMetricsUrls", etcd.metrics_urls),
         "Addresses that serve only /metrics, /health, /livez and /readyz, in the same form. With "
         "http, probes need no certificate."},
        {flag("etcd.portUnification", etcd.ports_are_unified),
         "Accept TLS on etcd.clientPort as well."},
        {choice("etcd.clientAuth", etcd.authentication, client_auths),
         "Whether etcd clients must present a certificate: need, want or none, as "
         "ssl.clientAuth. need and want require ssl.trustStore.location."},
        {flag("etcd.certificateIsLogin", etcd.certificate_is_login),
         "Whether the common name of such a certificate is the user. With false, a certificate "
         "only opens the connection, and gives no rights."},
        {words("etcd.cors", etcd.cors_origins),
         "The origins of the web pages that may call the JSON gateway, separated by commas: "
         "https://example.org. *: all, unless the browser shows a client certificate. Not set: "
         "none."},
        {text("etcd.name", service.member_name),
         "The name of this server in the list of members. Not set: server.N."},
        {words("etcd.advertiseClientUrls", service.client_urls),
         "URLs of this server for clients that ask for the members, separated by commas: "
         "http://host:2379. Not set: the ports above, with the address in this server's own server "
         "line, or with the address above if there is no line or that is a loopback address."},
        {release_number("etcd.announcedVersion", service.announced_version),
         "The version of etcd that Status, /version and the metrics show. Change it only for a "
         "client that demands another one; the server serves the same calls."},
        {flag("etcd.reconfigEnabled", service.reconfig_enabled),
         "Allows etcd clients to change the members of the ensemble (etcdctl member add, remove, "
         "update, promote). A new member receives all keys and all znodes, so enable "
         "authentication first: then these calls need the role root."},
        {number(
             "etcd.quotaBackendBytes", service.quota, -1, std::numeric_limits<std::int64_t>::max()
         ),
         "Maximum size in bytes of all keys and values with their history. A write that would "
         "exceed it raises the alarm NOSPACE: then only reads, deletions and compactions are "
         "possible. 0: the default; -1: no limit."},
        {flag("etcd.quotaAlwaysCountsHistory", service.quota_always_counts_history),
         "Count the history also in a store to which release 0.2.0 has written keys. With false, "
         "only the newest values of such a store count, as in that release."},
        {number("etcd.maxRequestBytes", service.request_size_max, 1'024, kv::write_size_ceiling),
         "Maximum size in bytes of a request that changes keys. At most 33554432. Other clients "
         "wait while a large one is written. After the first one above 2088960, release 0.2.0 "
         "cannot join the ensemble."},
        {number("etcd.maxTxnOps", service.txn_operation_count_max, 1, kv::operation_count_ceiling),
         "Maximum number of comparisons in a transaction, and of operations on each of its "
         "branches. At most 100000. Other clients wait while a large one is checked."},
        {compaction_mode("etcd.autoCompactionMode", etcd.compacts_by_revision),
         "The unit of etcd.autoCompactionRetention. periodic: a time; revision: a number of "
         "revisions."},
        {custom("etcd.autoCompactionRetention", keep_retention).shown_by(show_retention),
         "How much of the history of keys is kept: a time such as 72h or 1h30m (hours without a "
         "unit), or a number of revisions. 0: everything, until a client compacts it."},
        {number(
             "etcd.watchProgressNotifyInterval",
             service.watches.progress_interval,
             1,
             int_max,
             unit::seconds
         ),
         "Time in seconds after which a watch without events gets a progress notification, if it "
         "asked for them."},
        {number("etcd.authTokenTtl", service.token_time_to_live, 1, int_max, unit::seconds),
         "Time in seconds after which a login token expires if it is not used."},
        {number("etcd.bcryptCost", etcd.bcrypt_cost, 4, 16),
         "The cost of bcrypt for new passwords, from 4 to 16. Each step doubles the time of a "
         "login; 10 takes about 60 ms."},
        {flag("etcd.anonymousMemberList", service.lists_members_without_login),
         "Whether clients may list the members without a login while authentication is enabled. "
         "Patroni needs this."},
        {number("etcd.maxConnections", etcd.network.connection_count_max, 0),
         "Maximum number of connections of etcd clients; a further one replaces one that has "
         "been silent for a second since it was opened. 0: as many as the clients' share of the "
         "limit of open files allows."},
    };
    return {"etcd clients", std::move(keys)};
}

} // namespace conclave::configuration
