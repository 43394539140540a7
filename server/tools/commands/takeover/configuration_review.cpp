#include "server/tools/commands/takeover/configuration_review.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/configuration/known_keys.hpp"
#include "server/configuration/properties.hpp"
#include "server/configuration/resolve_sasl.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/tools/commands/takeover/implied_settings.hpp"
#include "server/tools/commands/takeover/java_process.hpp"
#include "server/tools/commands/takeover/key_review.hpp"
#include "server/tools/from_zookeeper/takeover/control_socket.hpp"
#include "server/tools/preflight/process.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave {

namespace {

/// The beginnings of the keys that decide which clients and requests a server accepts. The
/// census decides about `extendedTypesEnabled`, by the nodes that need it.
constexpr std::string_view client_keys[] = {
    "DigestAuthenticationProvider.",
    "SASLAuthenticationProvider.",
    "X509AuthenticationProvider.",
    "allowSaslFailedClients",
    "client.portUnification",
    "enforce",
    "java.security.",
    "jute.maxbuffer",
    "kerberos.",
    "sasl.",
    "secureClientPort",
    "security.auth_to_local",
    "sessionRequireClientSASLAuth",
    "skipACL",
    "ssl.",
    "superUser"};

bool concerns_clients(std::string_view key) {
    return !key.starts_with("ssl.quorum.") &&
           std::ranges::any_of(client_keys, [&](auto each) { return key.starts_with(each); });
}

bool is_of_this_machine(const std::string& host) {
    return fence::hold_port({host, 0}).has_value();
}

/// Only a process that listens at a followed address counts. Another installation on this machine
/// may have the same port numbers at other addresses, or in a network of its own.
bool is_followed(const zookeeper_process& process, const takeover::source_settings& source) {
    if (source.files) {
        std::error_code ignored;
        return std::filesystem::equivalent(
            process.reach(process.setting("dataDir")), source.files->data_directory, ignored
        );
    }
    std::vector<endpoint> followed = source.client_addresses;
    // Only the leader listens on its quorum port, but every server does on its election port.
    for (const endpoint& each : source.quorum_addresses) {
        for (const auto& [id, server] : process.members.servers) {
            if (server.addresses.front().quorum_port == each.port) {
                followed.push_back({each.host, server.addresses.front().election_port});
            }
        }
    }
    const auto is_at_followed_address = [&followed](const endpoint& listener) {
        return std::ranges::any_of(followed, [&listener](const endpoint& each) {
            return each.port == listener.port && preflight::accepts(listener.host, each.host) &&
                   is_of_this_machine(each.host);
        });
    };
    return std::ranges::any_of(process.listeners(), is_at_followed_address);
}

using takeover::check;

class configuration_reviewer {
public:
    configuration_reviewer(
        const configuration::settings& configured, const std::vector<std::string>& properties
    )
        : configured_(configured), properties_(properties), unchanged_(load_with({})) {}

    takeover::findings run(const takeover::follower_settings& settings) {
        review_logins(settings.server->acl_schemes.contains("sasl"));
        review_client_ports();
        review_admin_port(takeover::read_status(settings.folder).has_value());
        bool has_seen_flags = false;
        bool has_peer_logins = settings.source.own.begin_login || settings.source.own.keys;
        for (const zookeeper_process& each : find_zookeeper_processes()) {
            if (is_followed(each, settings.source)) {
                review_process(each);
                has_seen_flags = true;
                has_peer_logins =
                    has_peer_logins || each.setting("quorum.auth.serverRequireSasl") == "true";
            }
        }
        review_old_file(configured_.takeover.files);
        const bool needs_certificates =
            unchanged_.quorum_uses_tls && !unchanged_.quorum_ports_are_unified;
        if (has_peer_logins && !needs_certificates && configured_.members.servers.size() > 1) {
            found_.notes.emplace_back(
                "ZooKeeper's servers authenticate each other, but the new servers will not: any "
                "program that reaches their quorum port can act as a server. Conclave has no "
                "quorum.auth; set sslQuorum=true and ssl.quorum.* without portUnification, or "
                "restrict that port"
            );
        }
        if (!has_seen_flags) {
            found_.incomplete.insert(check::settings);
            found_.notes.emplace_back(
                "ZooKeeper's Java flags were not compared with the new file, because its process "
                "was not visible. Compare them yourself, or run conclaved follow --check with "
                "this file as root on ZooKeeper's host"
            );
        }
        return std::move(found_);
    }

    /// A value that is set already wins over a default.
    [[nodiscard]] bool has_default(std::string_view address_key) const {
        return !(load_with(fmt::format("{}=192.0.2.1", address_key)) == unchanged_);
    }

private:
    void review_process(const zookeeper_process& old) {
        if (std::string warning = old.warning_about_edits(); !warning.empty()) {
            found_.incomplete.insert(check::settings);
            found_.notes.push_back(std::move(warning));
        }
        for (const std::string& each : old.unread_sources) {
            found_.incomplete.insert(check::settings);
            found_.notes.push_back(fmt::format(
                "ZooKeeper's Java flags in {} were not compared with the new file, because they "
                "cannot be read. Compare them yourself, or run conclaved follow --check as root",
                text::without_controls(each)
            ));
        }
        for (const implied_setting& each : implied_settings(old)) {
            review_implied(each);
        }
        for (const property& each : old.lines) {
            if (concerns_clients(each.key) && !is_name_of_flag(each.key)) {
                review_setting(each, fmt::format("({}) has ", old.name()), " in its zoo.cfg");
            }
        }
        for (const property& each : old.flags) {
            review_setting(each, fmt::format("({}) runs with the Java flag -D", old.name()), "");
        }
        if (preflight::would_end_with(old.id)) {
            found_.object(
                check::old_server,
                fmt::format(
                    "ZooKeeper ({}) is the main program of the container or service in which this "
                    "server runs, so this server would not outlive it. Run it outside of that",
                    old.name()
                )
            );
        }
        review_other_ports(old);
    }

    void review_implied(const implied_setting& needed) {
        const auto& [key, value, reason] = needed;
        if (value.empty()) {
            found_.incomplete.insert(check::settings);
            found_.notes.push_back(
                fmt::format("{}, and ZooKeeper did not answer a test; review {}", reason, key)
            );
        } else if (!(load_with(fmt::format("{}={}", key, value)) == unchanged_)) {
            found_.object(
                check::settings,
                fmt::format(
                    "{}, so the new server would admit other clients. Add {}={} to {}, or another "
                    "value if the change is intended",
                    reason,
                    key,
                    value,
                    configured_.configuration_file
                )
            );
        }
    }

    /// `review_listeners` checks the client ports.
    void review_other_ports(const zookeeper_process& old) {
        const auto has_port = [](const endpoint& listener, const auto& port) {
            return listener.port == text::to_number<std::uint16_t>(port);
        };
        for (const endpoint& each : old.listeners()) {
            const bool is_of_metrics =
                has_port(each, old.setting("metricsProvider.httpPort", "7000"));
            if (!is_of_metrics && !has_port(each, old.setting("admin.serverPort", "8080"))) {
                continue;
            }
            const bool is_open =
                is_of_metrics ? has_metrics_port(configured_) : configured_.admin_enabled;
            const endpoint own = is_of_metrics
                                     ? endpoint{configured_.metrics_host, configured_.metrics_port}
                                     : endpoint{configured_.admin_host, configured_.admin_port};
            if (!is_open || own.port != each.port ||
                (is_loopback(own.host) && !is_loopback(each.host))) {
                found_.notes.push_back(fmt::format(
                    "ZooKeeper's {} at {} {}; update the monitoring that uses it",
                    is_of_metrics ? "metrics endpoint" : "AdminServer",
                    to_string(each),
                    is_open ? "moves to " + to_string(own) : "has no successor"
                ));
            }
        }
    }

    void review_logins(bool has_sasl) {
        if (const std::string& key = configured_.sasl.expected_by; !key.empty() && !has_sasl) {
            found_.object(
                check::settings,
                fmt::format(
                    "{0} shows that clients log in with SASL, which the new server cannot do. Set "
                    "java.security.auth.login.config to ZooKeeper's JAAS file with the section "
                    "{1}; ZooKeeper has that setting as a Java flag. If no client logs in, remove "
                    "{0}",
                    text::printable(key),
                    text::printable(configured_.sasl.jaas_section)
                )
            );
        }
        for (const auto& line : configured_.sasl.providers) {
            if (!configuration::is_built_in_provider(line.second)) {
                found_.object(
                    check::settings,
                    fmt::format(
                        "the new server cannot load the class of {0}, and disconnects clients that "
                        "authenticate with its scheme. If none does, remove {0}",
                        text::printable(line.first)
                    )
                );
            }
        }
    }

    /// ZooKeeper itself may have the ports for its clients until the switch.
    void review_client_ports() {
        const configuration::etcd_options& etcd = configured_.etcd;
        for (const auto* listeners : {&configured_.listeners, &configured_.secure_listeners}) {
            for (const endpoint& each : *listeners) {
                if (!is_of_this_machine(each.host)) {
                    found_.object(
                        check::listeners,
                        fmt::format(
                            "the new server cannot listen on {}, which is not an address of this "
                            "machine. Correct clientPortAddress, or the server line",
                            to_string(each)
                        )
                    );
                }
            }
        }
        for (const auto* listeners : {&etcd.listeners, &etcd.secure_listeners}) {
            for (const endpoint& each : *listeners) {
                if (!fence::hold_port(each)) {
                    found_.object(
                        check::listeners,
                        fmt::format(
                            "the new server cannot listen on {} for etcd clients. Change or remove "
                            "etcd.clientPort, or free that port; then restart the new server",
                            to_string(each)
                        )
                    );
                }
            }
        }
    }

    /// These are notes, because the command also reaches a follower through its directory.
    void review_admin_port(bool is_follower_running) {
        constexpr std::string_view effect =
            "so conclaved switch cannot reach the new server by its address";
        const endpoint address{configured_.admin_host, configured_.admin_port};
        if (!configured_.admin_enabled) {
            found_.notes.push_back(fmt::format(
                "the admin endpoint is disabled, {}, and conclaved backup will not work: set "
                "admin.enableServer=true",
                effect
            ));
        } else if (!is_follower_running && !fence::hold_port(address)) {
            found_.notes.push_back(fmt::format(
                "the admin endpoint cannot listen on {}, {}: set admin.serverPort to a port that "
                "ZooKeeper does not use, such as 2180",
                to_string(address),
                effect
            ));
        } else if (address.host.starts_with("127.") && has_other_hosts()) {
            found_.notes.push_back(fmt::format(
                "the admin endpoint listens on {} only, {} from another machine: set "
                "admin.serverAddress=*",
                address.host,
                effect
            ));
        }
    }

    [[nodiscard]] bool has_other_hosts() const {
        return std::ranges::any_of(configured_.members.servers, [](const auto& each) {
            return !is_of_this_machine(each.second.addresses.front().host);
        });
    }

    void review_old_file(const std::string& path) {
        const auto content = configuration::read_file(path, properties_size_bytes_max);
        configuration::report ignored; // ZooKeeper runs with this file
        for (const auto& each :
             configuration::read_properties(content ? *content : "", path, ignored)) {
            if (concerns_clients(each.key) && !is_name_of_flag(each.key)) {
                review_setting(each, "has ", " in its zoo.cfg");
            }
        }
    }

    /// A setting is missing if it changes the new server when it is given as a default. The message
    /// omits the value, which may be a password.
    void review_setting(const property& old, std::string_view before, std::string_view after) {
        const std::string key{configuration::canonical_key(old.key)};
        if (key.starts_with("admin.") || !reviewed_keys_.insert(key).second ||
            load_with(fmt::format("{}={}", key, old.value)) == unchanged_) {
            return;
        }
        std::string sentence = fmt::format(
            "ZooKeeper {}{}{}, but {} does not set {}. Add that setting with the same value, or "
            "with another if the change is intended",
            before,
            text::printable(old.key),
            after,
            configured_.configuration_file,
            text::printable(key)
        );
        if (concerns_clients(key)) {
            found_.object(check::settings, std::move(sentence));
        } else {
            found_.notes.push_back(std::move(sentence));
        }
    }

    [[nodiscard]] configuration::settings load_with(const std::string& first_property) const {
        std::vector<std::string> properties = properties_;
        if (!first_property.empty()) {
            properties.insert(properties.begin(), first_property);
        }
        return configuration::load(configured_.configuration_file, {false, properties}).values;
    }

    const configuration::settings& configured_;
    const std::vector<std::string>& properties_;
    const configuration::settings unchanged_; ///< without the options of the command
    std::set<std::string> reviewed_keys_;
    takeover::findings found_;
};

} // namespace

void review_configuration(
    const configuration::settings& configured,
    const std::vector<std::string>& properties,
    takeover::follower_settings& settings
) {
    if (!settings.server) {
        return;
    }
    configuration_reviewer reviewer{configured, properties};
    settings.of_configuration = reviewer.run(settings);
    settings.server->has_default_address = reviewer.has_default("clientPortAddress");
    settings.server->has_default_secure_address = reviewer.has_default("secureClientPortAddress");
    settings.review_keys = key_review{configured};
}

} // namespace conclave
