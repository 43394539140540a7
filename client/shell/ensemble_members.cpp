#include "client/shell/ensemble_members.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/stat_json.hpp"

#include <conclave/server_list.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::shell {

namespace {

constexpr std::chrono::milliseconds session_limit{1000};

/// A server that listens everywhere is found where the others find it.
std::optional<ensemble_member> parse_member(std::string_view id, std::string_view line) {
    const auto server = parse_server(line);
    if (!server) {
        return std::nullopt;
    }
    const peer_address& peer = server->addresses.front();
    ensemble_member found;
    found.id = id;
    found.peer_address = to_string(endpoint{peer.host, peer.quorum_port});
    if (server->client) {
        const bool is_everywhere =
            server->client->host == "0.0.0.0" || server->client->host == "::";
        found.client_address = client::server_address{
            is_everywhere ? peer.host : server->client->host, server->client->port};
    }
    return found;
}

std::string configuration_of(shell& in) {
    if (!in.is_connected_to_servers() || !in.await_connected(session_limit)) {
        return {};
    }
    auto found = in.server().ask(client::operation::get_config{}, session_limit);
    return found ? std::move(found->data) : std::string{};
}

/// Completes what is known with what the endpoint says about links between the servers.
void add_links(shell& in, std::vector<ensemble_member>& members) {
    const std::vector<http_address> endpoints = find_admin_endpoints(in);
    if (endpoints.empty()) {
        return;
    }
    const auto told = ask_admin(in, endpoints.front(), "/v1/why/no-leader", in.chosen().token_file);
    if (!told || !member_of(*told, "members").is_array()) {
        return;
    }
    for (const nlohmann::ordered_json& each : (*told)["members"]) {
        if (!each.contains("server_id") || !member_of(each, "address").is_string()) {
            continue;
        }
        const std::string id = each["server_id"].dump();
        auto member = std::find_if(members.begin(), members.end(), [&](const auto& known) {
            return known.id == id;
        });
        if (member == members.end()) {
            auto found = parse_member(id, each["address"].get<std::string>());
            if (!found) {
                continue;
            }
            members.push_back(*std::move(found));
            member = members.end() - 1;
        }
        member->is_linked = each.value("is_self", false) || each.value("is_linked", false);
        member->last_error = text_of(each, "last_error");
    }
}

} // namespace

std::vector<ensemble_member> parse_members(std::string_view configuration) {
    constexpr std::string_view prefix = "server.";
    std::vector<ensemble_member> members;
    for (const std::string_view line : text::split(configuration, '\n')) {
        const std::size_t sign = line.find('=');
        if (line.starts_with(prefix) && sign != std::string_view::npos) {
            const std::string_view id = line.substr(prefix.size(), sign - prefix.size());
            if (auto member = parse_member(id, line.substr(sign + 1))) {
                members.push_back(*std::move(member));
            }
        }
    }
    return members;
}

std::vector<ensemble_member> find_members(shell& in) {
    std::vector<ensemble_member> members = parse_members(configuration_of(in));
    if (in.chosen().session.tls) { // the lines name the ports without TLS, which may be closed
        for (ensemble_member& each : members) {
            each.client_address.reset();
        }
    }
    const bool is_whole = std::all_of(members.begin(), members.end(), [](const auto& each) {
        return each.client_address.has_value();
    });
    if (members.empty() || !is_whole) {
        add_links(in, members);
    }
    return members;
}

} // namespace conclave::shell
