#include "server/configuration/digest_entry.hpp"
#include "server/configuration/draft.hpp"
#include "server/configuration/resolve_etcd.hpp"
#include "server/configuration/resolve_sasl.hpp"
#include "server/configuration/resolve_tls.hpp"
#include "server/configuration/values.hpp"

#include <conclave/four_letter_words.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace conclave::configuration {

namespace {

constexpr std::string_view loopback = "127.0.0.1";
constexpr std::uint16_t default_port = 2181;
constexpr int session_timeout_ticks_min = 2;
constexpr int session_timeout_ticks_max = 20;

/// Fills `values` from the other members of the draft; one step per topic.
class resolution {
public:
    resolution(draft& from, report& out) : from_(from), values_(from.values), out_(out) {}

    void run() {
        settle_directories();
        settle_switches();
        settle_session_timeouts();
        settle_limits();
        settle_declared_members();
        settle_server();
        settle_listeners();
        settle_etcd(from_, out_);
        check_any_listener();
        settle_tls(from_, out_);
        check_security();
        check_four_letter_words();
        settle_admin();
        settle_takeover();
    }

private:
    [[nodiscard]] const place& at(std::string_view key) const { return from_.given.of(key); }

    void settle_directories() {
        if (values_.data_directory.empty()) {
            out_.error(
                at("dataDir"), "dataDir is required: the directory for the data of this server"
            );
        }
        if (values_.log_directory.empty()) {
            values_.log_directory = values_.data_directory;
        }
    }

    /// The details of a protection turn it on, unless the file explicitly turns it off.
    void settle_switches() {
        if (!from_.given.has("enforce.auth.enabled")) {
            values_.enforce_auth_enabled = !values_.enforce_auth_schemes.empty();
        }
        if (!from_.given.has("audit.enable")) {
            values_.core.is_audited = !values_.audit_file.empty();
        }
    }

    void settle_session_timeouts() {
        const auto tick_ms = static_cast<std::int32_t>(values_.core.tick.count());
        std::int32_t& least = values_.core.session_timeout_ms_min;
        std::int32_t& most = values_.core.session_timeout_ms_max;
        least = least < 0 ? tick_ms * session_timeout_ticks_min : least;
        most = most < 0 ? tick_ms * session_timeout_ticks_max : most;
        if (least > most) {
            const bool max_is_given = from_.given.has("maxSessionTimeout");
            out_.error(
                at(max_is_given ? "maxSessionTimeout" : "minSessionTimeout"),
                fmt::format(
                    "minSessionTimeout={} is larger than maxSessionTimeout={}{}",
                    least,
                    most,
                    max_is_given ? "" : ", which defaults to 20 ticks"
                )
            );
        }
    }

    void settle_limits() {
        if (values_.reads == read_mode::linearizable) {
            out_.error(
                at("readMode"),
                "readMode=linearizable is not supported by this release: reads are sequentially "
                "consistent; remove the line, and call sync before a read that must not be stale"
            );
        }
        if (values_.connection_weight_local != settings{}.connection_weight_local) {
            out_.note(
                at("connection_throttle_local_session_weight"),
                "connection_throttle_local_session_weight has no effect: all sessions are global "
                "here"
            );
        }
        // The original raises it in the same way, so that such files work.
        raise(values_.core.checkpoint.transaction_count_max, "snapCount", std::uint64_t{2});
    }

    template <class Number>
    void raise(Number& value, std::string_view key, Number least) {
        if (value < least) {
            out_.warn(at(key), fmt::format("{}: {} is too small; {} is used", key, value, least));
            value = least;
        }
    }

    void settle_declared_members() {
        core::settings& core = values_.core;
        if (!core.has_declared_members) {
            return;
        }
        const auto imply = [this](std::string_view key, bool& value, bool needed) {
            if (std::exchange(value, needed) != needed && from_.given.has(key)) {
                out_.error(
                    at(key),
                    fmt::format("{}={} contradicts declaredMembers=true; remove it", key, !needed)
                );
            }
        };
        imply("bootstrapNeedsAllMembers", core.needs_all_members, true);
        imply("standaloneEnabled", core.reconfiguration.standalone_enabled, false);
        imply("reconfigEnabled", core.reconfig_enabled, false);
        imply("etcd.reconfigEnabled", core.keys.reconfig_enabled, false);
        if (values_.members.servers.empty() && from_.has_all_files) {
            out_.error(
                at("declaredMembers"),
                "declaredMembers=true, but there is no server line; add one for each server"
            );
        }
    }

    [[nodiscard]] bool is_leaving() const {
        return values_.core.has_declared_members && is_ensemble(values_) &&
               !values_.members.servers.contains(values_.server);
    }

    /// A server that leaves must keep voting until it is removed, also after a restart.
    void allow_missing_own_line(const place& lines) {
        out_.warn(
            lines,
            fmt::format(
                "the file myid says {0}, but there is no server.{0} line, so this server leaves "
                "the ensemble; if it is to stay, correct myid, or add the line",
                values_.server.value
            )
        );
    }

    void settle_server() {
        const ensemble_options options{
            values_.core.reconfiguration.multi_address_enabled,
            values_.core.reconfiguration.standalone_enabled,
            values_.core.preparation.extended_types};
        check(values_.members, options, from_.given, out_);
        const auto& servers = values_.members.servers;
        std::erase_if(values_.members.weights, [&servers](const auto& entry) {
            return !servers.contains(entry.first);
        });
        if (servers.empty()) {
            values_.members.groups.clear();
        }
        const server_id only = servers.size() == 1 ? servers.begin()->first : server_id{1};
        values_.server = from_.my_id.value_or(only);
        const std::string first_line =
            servers.empty() ? "" : fmt::format("server.{}", servers.begin()->first.value);
        if (is_ensemble(values_) && !from_.my_id) {
            out_.error(
                at(first_line),
                fmt::format(
                    "there are {} server lines, but dataDir has no file myid with the number of "
                    "this server",
                    servers.size()
                )
            );
        } else if (is_leaving()) {
            allow_missing_own_line(at(first_line));
        } else if (is_ensemble(values_) && !servers.contains(values_.server)) {
            out_.error(
                at(first_line),
                fmt::format(
                    "the file myid says {}, but there is no server.{} line; correct myid, or add "
                    "the line",
                    values_.server.value,
                    values_.server.value
                )
            );
        }
        const bool is_observer_line = servers.contains(values_.server) &&
                                      servers.at(values_.server).role == server_role::observer;
        if (from_.observer_is_asked && !is_observer_line) {
            out_.warn(
                at("peerType"),
                "peerType=observer has no effect: add \":observer\" after the ports of this "
                "server's server line instead"
            );
        }
        if (servers.size() == 1 && !is_ensemble(values_) && values_.server != only) {
            out_.warn(
                at(fmt::format("server.{}", only.value)),
                fmt::format(
                    "the file myid says {}, but the only server line is server.{}; the server is "
                    "standalone and has the id {}",
                    values_.server.value,
                    only.value,
                    values_.server.value
                )
            );
        }
        if (values_.core.preparation.extended_types &&
            values_.server.value > server_id_max_with_ttl && !servers.contains(values_.server)) {
            out_.error(
                at("extendedTypesEnabled"),
                fmt::format(
                    "the id in the file myid is too high: with extendedTypesEnabled=true the "
                    "highest id is {}",
                    server_id_max_with_ttl
                )
            );
        }
    }

    /// The client part of this server's own line, or of the only line.
    [[nodiscard]] const ensemble_server* own_line() const {
        const auto& servers = values_.members.servers;
        const auto found = servers.find(values_.server);
        if (found != servers.end()) {
            return &found->second;
        }
        return servers.size() == 1 && !is_leaving() ? &servers.begin()->second : nullptr;
    }

    void settle_listeners() {
        const ensemble_server* own = own_line();
        const bool line_has_client = own != nullptr && own->client.has_value();
        endpoint listener{from_.client_port_address, from_.client_port.value_or(default_port)};
        if (line_has_client) {
            take_client_part(*own, listener);
        }
        if (own != nullptr && own->secure_client) {
            take_secure_part(*own->secure_client);
        }
        const bool port_is_given = from_.client_port.has_value() || line_has_client;
        // The removed line may have named another port, or only one with TLS.
        const bool has_default_port = !from_.secure_client_port && !is_leaving();
        if (!from_.client_port_is_off && (port_is_given || has_default_port)) {
            settle_host(listener, "clientPort", port_is_given);
            check_family(listener, "clientPortAddress");
            values_.listeners = {std::move(listener)};
        }
        if (from_.secure_client_port) {
            endpoint secure{from_.secure_client_port_address, *from_.secure_client_port};
            settle_host(secure, "secureClientPort", true);
            check_family(secure, "secureClientPortAddress");
            if (values_.listeners == std::vector{secure}) {
                out_.error(
                    at("secureClientPort"),
                    "secureClientPort and clientPort are the same; choose another port, or remove "
                    "secureClientPort and set client.portUnification=true: clientPort then accepts "
                    "connections with and without TLS"
                );
            }
            values_.secure_listeners = {std::move(secure)};
        }
    }

    void check_any_listener() {
        if (from_.client_port_is_off && values_.secure_listeners.empty() &&
            values_.tenant_ports.empty() && values_.etcd.listeners.empty() &&
            values_.etcd.secure_listeners.empty()) {
            out_.error(
                at("clientPort"),
                "clientPort=off leaves no port for clients; set etcd.clientPort or secureClientPort"
            );
        }
    }

    void settle_host(endpoint& listener, std::string_view key, bool is_given) {
        if (!listener.host.empty()) {
            return;
        }
        listener.host = loopback;
        if (is_given) {
            out_.note(
                at(key),
                fmt::format(
                    "port {} is opened on {} only, while ZooKeeper listens on all addresses; set "
                    "{}Address=* to let other machines connect, or :: for IPv6 too",
                    listener.port,
                    loopback,
                    key
                )
            );
        }
    }

    /// To ZooKeeper, 0.0.0.0 means the addresses of both families.
    void check_family(const endpoint& listener, std::string_view key) {
        const ensemble_server* const own = own_line();
        const auto is_ipv6 = [](const peer_address& each) {
            return each.host.find(':') != std::string::npos;
        };
        if (listener.host == "0.0.0.0" && own != nullptr &&
            std::ranges::any_of(own->addresses, is_ipv6)) {
            out_.warn(
                at(key),
                fmt::format(
                    "port {} accepts only IPv4, although the line of this server has an IPv6 "
                    "address; use the address :: to accept both",
                    listener.port
                )
            );
        }
    }

    void take_client_part(const ensemble_server& own, endpoint& listener) {
        if (from_.client_port && *from_.client_port != own.client->port) {
            out_.error(
                at("clientPort"),
                fmt::format(
                    "clientPort={} contradicts the server line, which says {}; correct one of "
                    "them, or remove clientPort",
                    *from_.client_port,
                    own.client->port
                )
            );
        }
        listener.port = own.client->port;
        if (!own.client_host_is_given) {
            return;
        }
        if (!listener.host.empty() && listener.host != own.client->host) {
            out_.error(
                at("clientPortAddress"),
                fmt::format(
                    "clientPortAddress={} contradicts the server line, which says {}; correct one "
                    "of them, or remove clientPortAddress",
                    printable(listener.host),
                    printable(own.client->host)
                )
            );
        }
        listener.host = own.client->host;
    }

    void take_secure_part(const endpoint& of_line) {
        const auto contradicts = [this](std::string_view key, const auto& given, const auto& said) {
            out_.error(
                at(key),
                fmt::format(
                    "{0}={1} contradicts the server line, which says {2}; correct one of them, or "
                    "remove {0}",
                    key,
                    given,
                    said
                )
            );
        };
        if (from_.secure_client_port && *from_.secure_client_port != of_line.port) {
            contradicts("secureClientPort", *from_.secure_client_port, of_line.port);
        }
        from_.secure_client_port = of_line.port;
        if (of_line.host.empty()) {
            return;
        }
        std::string& host = from_.secure_client_port_address;
        if (!host.empty() && host != of_line.host) {
            contradicts("secureClientPortAddress", printable(host), printable(of_line.host));
        }
        host = of_line.host;
    }

    void check_security() {
        check_enforced_schemes();
        settle_sasl(from_, out_);
        const tree::access_settings& acls = values_.core.preparation.access;
        values_.admin_access.authorization_required |= acls.needs_grants;
        if (acls.skip_acl) {
            out_.warn(at("skipACL"), "skipACL=yes: every client may read and change every node");
        }
        if (!values_.force_sync) {
            out_.warn(
                at("forceSync"), "forceSync=no: a power failure may lose acknowledged changes"
            );
        }
        check_super_digest();
    }

    /// A digest that no password has keeps the operator out when he needs to get in. The value is a
    /// secret, perhaps the password itself, so that no message repeats any of it.
    void check_super_digest() {
        const std::string& digest = values_.super_digest;
        if (digest.empty() ||
            is_digest_entry(digest, values_.core.authentication.digest_algorithm)) {
            return;
        }
        out_.warn(
            at("DigestAuthenticationProvider.superDigest"),
            fmt::format(
                "DigestAuthenticationProvider.superDigest: no password has this digest, so there "
                "is no super user; the value is \"super:\" and the output of: printf %s "
                "super:PASSWORD | openssl dgst -{} -binary | openssl base64 -A",
                lower_case(values_.core.authentication.digest_algorithm)
            )
        );
    }

    /// As in the original, schemes that nobody can satisfy keep the server from starting.
    void check_enforced_schemes() {
        if (!values_.enforce_auth_enabled) {
            return;
        }
        if (values_.enforce_auth_schemes.empty()) {
            out_.error(
                at("enforce.auth.enabled"), "enforce.auth.enabled=true needs enforce.auth.schemes"
            );
        }
        for (const std::string& scheme : values_.enforce_auth_schemes) {
            const bool is_available =
                scheme == "ip" ||
                (scheme == "digest" && values_.core.preparation.access.digest_enabled) ||
                (scheme == "sasl" && !values_.sasl.jaas_file.empty()) ||
                (scheme == "x509" && shows_certificates(values_));
            if (!is_available) {
                out_.error(
                    at("enforce.auth.schemes"),
                    fmt::format(
                        "enforce.auth.schemes: the scheme \"{}\" is not available; use ip, digest "
                        "(unless it is disabled), sasl (with a JAAS file) or x509 (if clients "
                        "present certificates)",
                        printable(scheme)
                    )
                );
            }
        }
    }

    void check_four_letter_words() {
        for (const std::string& word : values_.four_letter_words) {
            const bool known =
                word == "*" ||
                std::ranges::count(all_four_letter_words, word, &four_letter_word::name) != 0;
            if (!known) {
                out_.warn(
                    at("4lw.commands.whitelist"),
                    fmt::format(
                        "4lw.commands.whitelist: there is no four-letter word \"{}\"",
                        printable(word)
                    )
                );
            }
        }
    }

    void settle_admin() {
        for (const auto& [key, host] :
             {std::pair<std::string_view, std::string&>{"admin.serverAddress", values_.admin_host},
              {"metricsProvider.httpHost", values_.metrics_host}}) {
            if (host.empty() || host == "*") {
                host = host.empty() ? loopback : "0.0.0.0";
            }
        }
        const bool is_open = values_.admin_host != loopback && values_.admin_host != "localhost" &&
                             values_.admin_host != "::1";
        if (values_.admin_access.writes_enabled && is_open && !values_.admin_forces_https) {
            out_.warn(
                at("admin.enableWrites"),
                "admin.enableWrites=true on an address that other machines can reach: names, "
                "passwords and tokens are sent there without encryption; set admin.forceHttps=true "
                "to protect them"
            );
        }
        if (values_.metrics_provider.find('.') == std::string::npos) {
            out_.warn(
                at("metricsProvider.className"),
                fmt::format(
                    "metricsProvider.className: \"{}\" is not the name of a Java class",
                    printable(values_.metrics_provider)
                )
            );
        } else if (!has_metrics_port(values_) &&
                   !values_.metrics_provider.ends_with(".DefaultMetricsProvider") &&
                   !values_.metrics_provider.ends_with(".NullMetricsProvider")) {
            out_.warn(
                at("metricsProvider.className"),
                "metricsProvider.className: this server cannot load Java classes; Prometheus can "
                "use /metrics of the admin endpoint"
            );
        } else if (has_metrics_port(values_) && !from_.given.has("metricsProvider.httpHost")) {
            out_.note(
                at("metricsProvider.className"),
                fmt::format(
                    "/metrics is served on port {} of {} only, while ZooKeeper listens on all "
                    "addresses; set metricsProvider.httpHost=* to let other machines connect",
                    values_.metrics_port,
                    loopback
                )
            );
        }
    }

    void settle_takeover() {
        if (!from_.given.has("takeover.wayBack")) {
            values_.core.keeps_way_back = values_.takeover.has_source();
        }
        if (values_.core.keeps_way_back) {
            out_.note(
                at("takeover.wayBack"),
                "a rollback to ZooKeeper is possible: sessions get ZooKeeper's passwords, which "
                "any client can compute from their ids. Remove the takeover.* settings when the "
                "migration is final"
            );
        }
    }

    draft& from_;
    settings& values_;
    report& out_;
};

} // namespace

settings resolve(draft from, report& out) {
    resolution(from, out).run();
    return std::move(from.values);
}

} // namespace conclave::configuration
