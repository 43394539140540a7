/// Declares the keys about what operators see: the log, the admin endpoint and metrics.
#include "server/configuration/key_topics.hpp"

#include <algorithm>
#include <cctype>

namespace conclave::configuration {

using namespace rules;

namespace {

constexpr named<log_level> log_levels[] = {
    {"debug", log_level::debug},
    {"info", log_level::info},
    {"warning", log_level::warning},
    {"error", log_level::error}};

/// A path without a slash at its end, out of the way of what else the endpoint serves.
parsed<std::string> parse_command_url(std::string_view value) {
    const bool is_plain = std::ranges::all_of(value, [](unsigned char each) {
        return std::isalnum(each) != 0 || each == '/' || each == '-' || each == '_' || each == '.';
    });
    const bool is_path = value.size() > 1 && value.starts_with('/') && !value.ends_with('/') &&
                         value.find("//") == std::string_view::npos &&
                         value.find("/.") == std::string_view::npos;
    if (!is_plain || !is_path) {
        return unexpected{fmt::format(
            "\"{}\" is not a valid path; write one such as /commands", printable(value)
        )};
    }
    for (const std::string_view taken : {"/v1", "/metrics", "/livez", "/readyz"}) {
        if (value == taken || value.starts_with("/v1/")) {
            return unexpected{fmt::format(
                "\"{}\" is reserved by the admin endpoint; choose another path", value
            )};
        }
    }
    return std::string{value};
}

} // namespace

key_topic operation_keys(draft& into) {
    settings& values = into.values;
    std::vector<key_row> keys{
        {words("4lw.commands.whitelist", values.four_letter_words),
         "Four-letter words that the server answers, separated by commas; * means all. srvr is "
         "always answered, and so is admn, which names the admin endpoint. Monitoring often "
         "needs srvr, stat, mntr and ruok. Some words list clients and paths: keep the list "
         "short on open networks."},
        {choice("logLevel", values.log_level_lowest, log_levels),
         "Lowest level that is logged: debug, info, warning or error."},
        {number("slowRequestThresholdMs", values.core.slow_request_threshold, 1),
         "Time in milliseconds after which a request counts as slow. Slow requests are logged "
         "with the time of each stage, and shown in the console and by /v1/why/slow."},
        {guard("audit.enable", values.core.is_audited),
         "Record changes and logins: user, address, operation and result, one line each, in the "
         "format of ZooKeeper's audit log."},
        {path("audit.logFile", values.audit_file),
         "File for the audit log. Not set: the log of the server. To rotate it, move the file "
         "away; the server creates a new one."},
    };
    return {"Operation", std::move(keys)};
}

key_topic admin_keys(draft& into) {
    settings& values = into.values;
    std::vector<key_row> keys{
        {guard("admin.enableServer", values.admin_enabled),
         "Run the HTTP endpoint for operators: console, ZooKeeper's commands, JSON API, metrics "
         "for Prometheus, health checks."},
        {text("admin.serverAddress", values.admin_host),
         "Address of the endpoint: a name or an address; * means all IPv4 addresses. It shows "
         "connected clients, and the data of nodes whose ACLs let all clients read. Consider "
         "admin.requireAuthorization and admin.forceHttps before you change it."},
        {java_number("admin.serverPort", values.admin_port, 0, 65'535),
         "Port of the endpoint. 0: any free port. ZooKeeper's default, 8080, is used by many "
         "other programs. If the port is taken, the server runs without the endpoint and logs an "
         "error."},
        {checked_text("admin.commandURL", values.admin_command_url, parse_command_url).any_value(),
         "Path of ZooKeeper's commands."},
        {java_number("admin.idleTimeout", values.admin_limits.idle_timeout, 100),
         "Time in milliseconds for a request to arrive, and between two requests of a "
         "connection."},
        {number("admin.maxConnections", values.admin_limits.connection_count_max, 1, 100'000),
         "Maximum number of connections. Raise it for many readers of watch streams: a quarter "
         "of the connections, at most 64, is reserved for short requests."},
        {flag("admin.enableWrites", values.admin_access.writes_enabled),
         "Allow changes over HTTP: of nodes for authenticated users, with ACLs as for any client, "
         "and of the keys of etcd clients for operators."},
        {flag("admin.requireAuthorization", values.admin_access.authorization_required),
         "Require the token or the super user for all requests, reads included, except /livez, "
         "/readyz and the page of the console."},
        {path("admin.tokenFile", values.admin_token_file),
         "File whose first line is the token of operators, who have all permissions "
         "(Authorization: Bearer TOKEN). At least 16 characters; make the file unreadable to "
         "others. A new token in the file is valid at once; the one from the start stays valid "
         "until a restart. Not set: the server creates a token in the file admin-token of dataDir "
         "at its first start."},
        {java_flag("admin.portUnification", values.admin_port_is_unified),
         "Accept HTTPS on the port as well as HTTP, with the key and certificate of "
         "ssl.quorum.keyStore."},
        {guard("admin.forceHttps", values.admin_forces_https),
         "Accept only HTTPS, with the same key and certificate."},
        {guard("admin.needClientAuth", values.admin_needs_client_auth),
         "Require a client certificate that ssl.quorum.trustStore accepts. Requires "
         "admin.forceHttps."},
        {java_flag("admin.snapshot.enabled", values.admin_snapshots.snapshot_enabled),
         "Answer ZooKeeper's command `snapshot`, with which operators download the whole tree."},
        {java_flag("admin.restore.enabled", values.admin_snapshots.restore_enabled),
         "Answer ZooKeeper's command `restore` with an explanation, because a running server "
         "cannot be restored. With false, it is answered as disabled."},
        {java_number("admin.rateLimiterIntervalInMS", values.admin_snapshots.interval_min, 0),
         "Minimum time in milliseconds between two commands `snapshot`. 0: no limit."},
        {text("metricsProvider.className", values.metrics_provider),
         "Set it to org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider to serve "
         "/metrics on a separate port as well, for scrapers that are configured for ZooKeeper."},
        {text("metricsProvider.httpHost", values.metrics_host),
         "Address of that port. * means all IPv4 addresses."},
        {java_number("metricsProvider.httpPort", values.metrics_port, 0, 65'535),
         "Number of that port. 0: any free port."},
        {flag("metricsProvider.public", values.metrics_port_is_public),
         "That port also answers /livez and /readyz, and needs no token despite "
         "admin.requireAuthorization. For probes and scrapers that must not reach the admin "
         "endpoint."},
    };
    return {"The admin endpoint", std::move(keys)};
}

} // namespace conclave::configuration
