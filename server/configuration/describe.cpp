#include "server/configuration/configuration.hpp"
#include "server/configuration/known_keys.hpp"
#include "server/configuration/tenant_ports.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace conclave::configuration {

namespace {

void describe_members(const ensemble& members, std::vector<std::string>& lines) {
    for (const auto& [id, server] : members.servers) {
        lines.push_back(fmt::format("server.{}={}", id.value, to_string(server)));
    }
    for (const auto& [group, ids] : members.groups) {
        std::string list;
        for (const server_id id : ids) {
            list += fmt::format("{}{}", list.empty() ? "" : ":", id.value);
        }
        lines.push_back(fmt::format("group.{}={}", group, list));
    }
    for (const auto& [id, weight] : members.weights) {
        lines.push_back(fmt::format("weight.{}={}", id.value, weight));
    }
}

/// Returns what no key shows in full.
auto other_values(const settings& of) {
    return std::tie(
        of.server,
        of.initialize_file_present,
        of.configuration_file,
        of.members,
        of.tenant_ports,
        of.sasl,
        of.etcd.port_is_optional
    );
}

} // namespace

bool operator==(const settings& left, const settings& right) {
    const auto shows_the_same = [](const key_rule& one, const key_rule& other) {
        return one.show == nullptr || one.show() == other.show();
    };
    draft first{left};
    draft second{right};
    return other_values(left) == other_values(right) &&
           std::ranges::equal(bind_keys(first), bind_keys(second), shows_the_same);
}

bool is_ensemble(const settings& values) {
    const std::size_t count = values.members.servers.size();
    return count > 1 || (count == 1 && !values.core.reconfiguration.standalone_enabled);
}

bool allows_four_letter_word(const settings& values, std::string_view word) {
    if (word == "srvr" || word == "admn" || (word == "isro" && values.core.read_only_enabled)) {
        return true;
    }
    const auto& words = values.four_letter_words;
    return std::any_of(words.begin(), words.end(), [word](const std::string& listed) {
        return listed == "*" || listed == word;
    });
}

bool shows_certificates(const settings& values) {
    const bool has_tls = !values.secure_listeners.empty() || values.secure_clients.unifies_ports;
    return has_tls && values.client_tls.authentication != client_auth::none;
}

bool has_metrics_port(const settings& values) {
    return values.metrics_provider.ends_with(".PrometheusMetricsProvider");
}

std::vector<std::string> describe(const settings& values) {
    std::vector<std::string> lines;
    draft shown{values};
    for (const key_rule& rule : bind_keys(shown)) {
        if (rule.show == nullptr) {
            continue;
        }
        const std::string value = rule.show();
        lines.push_back(
            fmt::format("{}={}", rule.name, rule.secret && !value.empty() ? "***" : value)
        );
    }
    describe_members(values.members, lines);
    for (const tenant_port& each : values.tenant_ports) {
        lines.push_back(fmt::format("{}={}", key_of(each), each.at.port));
    }
    std::sort(lines.begin(), lines.end());
    return lines;
}

} // namespace conclave::configuration
