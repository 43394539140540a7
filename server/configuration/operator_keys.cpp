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
         "Four-letter words that the server answers, separated by commas. * means all words. The "
         "server always answers srvr, and also admn, which returns the address of the admin "
         "endpoint. Monitoring tools often need srvr, stat, mntr and ruok. Some words reveal "
         "clients and paths, so keep the list short on untrusted networks."},
        {choice("logLevel", values.log_level_lowest, log_levels),
         "Lowest level that is logged: debug, info, warning or error."},
        {number("slowRequestThresholdMs", values.core.slow_request_threshold, 1),
         "Time in milliseconds after which a request counts as slow. Slow requests are logged "
         "with the time of each stage, and shown in the console and by /v1/why/slow."},
        {guard("audit.enable", values.core.is_audited),
         "Write an audit log of changes and logins, in the format of ZooKeeper's audit log. Each "
         "line has the user, address, operation and result."},
        {path("audit.logFile", values.audit_file),
         "File for the audit log. Setting it turns the audit log on, unless audit.enable is false. "
         "If unset, audit lines go to the server's log. To rotate the file, rename it. The server "
         "then creates a new file."},
    };
    return {"Operation", std::move(keys)};
}

key_topic admin_keys(draft& into) {
    settings& values = into.values;
    std::vector<key_row> keys{
        {guard("admin.enableServer", values.admin_enabled),
         "Run the admin endpoint, an HTTP server for operators. It serves the console, ZooKeeper's "
         "admin commands, the JSON API, Prometheus metrics and health checks."},
        {text("admin.serverAddress", values.admin_host),
         "Host name or address on which the admin endpoint listens. * means all IPv4 addresses. "
         "The endpoint reveals the connected clients and the data of world-readable znodes. "
         "Consider admin.requireAuthorization and admin.forceHttps before you change this "
         "setting."},
        {java_number("admin.serverPort", values.admin_port, 0, 65'535),
         "Port of the admin endpoint. 0 selects any free port. The default differs from "
         "ZooKeeper's 8080, which many other programs use. If the port is in use, the server logs "
         "an error and runs without the admin endpoint."},
        {checked_text("admin.commandURL", values.admin_command_url, parse_command_url).any_value(),
         "URL path of ZooKeeper's admin commands."},
        {java_number("admin.idleTimeout", values.admin_limits.idle_timeout, 100),
         "Time in milliseconds that the admin endpoint waits for a request to arrive, or for the "
         "next request on a connection."},
        {number("admin.maxConnections", values.admin_limits.connection_count_max, 1, 100'000),
         "Maximum number of connections to the admin endpoint. A quarter of the connections, up to "
         "64, is reserved for short requests. Raise the limit if many clients read watch streams."},
        {flag("admin.enableWrites", values.admin_access.writes_enabled),
         "Allow writes over HTTP. Authenticated users can change znodes, subject to the same ACLs "
         "as any client. Operators can change etcd keys."},
        {flag("admin.requireAuthorization", values.admin_access.authorization_required),
         "Require the operator token or the super user's credentials for all requests, including "
         "reads. Only /livez, /readyz and the console's web page are exempt."},
        {path("admin.tokenFile", values.admin_token_file),
         "File whose first line is the operator token, which grants all permissions "
         "(Authorization: Bearer TOKEN). The token must have at least 16 characters. Make the file "
         "unreadable to other users. A new token in the file takes effect immediately, and the "
         "token that the server read at startup stays valid until a restart. If unset, the server "
         "creates a token in the file admin-token in dataDir at its first start."},
        {java_flag("admin.portUnification", values.admin_port_is_unified),
         "Accept both HTTPS and HTTP on the admin port. HTTPS uses the private key and certificate "
         "in ssl.quorum.keyStore."},
        {guard("admin.forceHttps", values.admin_forces_https),
         "Accept only HTTPS on the admin port, with the private key and certificate in "
         "ssl.quorum.keyStore."},
        {guard("admin.needClientAuth", values.admin_needs_client_auth),
         "Require a client certificate that ssl.quorum.trustStore accepts. Requires "
         "admin.forceHttps."},
        {java_flag("admin.snapshot.enabled", values.admin_snapshots.snapshot_enabled),
         "Enable ZooKeeper's admin command `snapshot`, with which operators download the whole "
         "tree."},
        {java_flag("admin.restore.enabled", values.admin_snapshots.restore_enabled),
         "Answer ZooKeeper's admin command `restore` with an explanation that a running server "
         "cannot be restored. If false, the server answers that the command is disabled."},
        {java_number("admin.rateLimiterIntervalInMS", values.admin_snapshots.interval_min, 0),
         "Minimum time in milliseconds between two `snapshot` commands. 0 means no limit."},
        {text("metricsProvider.className", values.metrics_provider),
         "Set it to org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider to serve "
         "/metrics on a separate port as well, for scrapers that are configured for ZooKeeper."},
        {text("metricsProvider.httpHost", values.metrics_host),
         "Address on which the separate metrics port listens. * means all IPv4 addresses."},
        {java_number("metricsProvider.httpPort", values.metrics_port, 0, 65'535),
         "Number of the separate metrics port. 0 selects any free port."},
        {flag("metricsProvider.public", values.metrics_port_is_public),
         "Also serve /livez and /readyz on the separate metrics port, and require no token on that "
         "port even if admin.requireAuthorization is set. Use this for probes and scrapers that "
         "must not reach the admin endpoint."},
    };
    return {"The admin endpoint", std::move(keys)};
}

} // namespace conclave::configuration
