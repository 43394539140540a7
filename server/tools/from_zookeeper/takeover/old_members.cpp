#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include "server/system/sockets/sockets.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::takeover {

namespace {

/// Returns the server of `list` that has the id and the address of `wanted`; else null.
const ensemble_server*
find_same(const server_list& list, const std::pair<const server_id, ensemble_server>& wanted) {
    const auto found = list.servers.find(wanted.first);
    const bool is_same =
        found != list.servers.end() &&
        fence::is_same_endpoint(election_address(found->second), election_address(wanted.second));
    return is_same ? &found->second : nullptr;
}

/// A server may call itself 0.0.0.0 in its own file, and may have its client port in another key.
bool is_same_line(const ensemble_server& left, const ensemble_server& right) {
    const peer_address& one = left.addresses.front();
    const peer_address& other = right.addresses.front();
    const bool is_same_host = fence::is_wildcard(one.host) || fence::is_wildcard(other.host) ||
                              fence::is_same_endpoint({one.host, 0}, {other.host, 0});
    const bool is_same_client =
        !left.client || !right.client || left.client->port == right.client->port;
    return is_same_host && is_same_client && one.quorum_port == other.quorum_port &&
           one.election_port == other.election_port && left.role == right.role;
}

/// ZooKeeper lists the servers of a group in any order, and all weights once there are groups.
auto votes_of(const server_list& members) {
    std::map<server_id, std::pair<std::uint32_t, std::uint32_t>> group_and_weight;
    for (const auto& [group, ids] : members.groups) {
        for (const server_id id : ids) {
            const auto given = members.weights.find(id);
            group_and_weight[id] = {group, given == members.weights.end() ? 1 : given->second};
        }
    }
    return group_and_weight;
}

std::vector<server_id> voters_of(const server_list& members) {
    std::vector<server_id> voters;
    for (const auto& [id, server] : members.servers) {
        if (is_voter(server)) {
            voters.push_back(id);
        }
    }
    return voters;
}

std::map<server_id, server_id> pair_voters(const server_list& old, const server_list& replacement) {
    const std::vector<server_id> old_voters = voters_of(old);
    const std::vector<server_id> new_voters = voters_of(replacement);
    std::map<std::string, server_id> unpaired_hosts;
    for (const server_id id : old_voters) {
        unpaired_hosts.emplace(quorum_address(old.servers.at(id)).host, id);
    }
    std::map<server_id, server_id> by_host;
    std::map<server_id, server_id> by_order;
    for (std::size_t index = 0; index < std::min(old_voters.size(), new_voters.size()); ++index) {
        const server_id id = new_voters[index];
        by_order.emplace(id, old_voters[index]);
        if (const auto same =
                unpaired_hosts.extract(quorum_address(replacement.servers.at(id)).host)) {
            by_host.emplace(id, same.mapped());
        }
    }
    return by_host.size() == new_voters.size() ? by_host : by_order;
}

} // namespace

std::string describe_difference(
    const server_list& wanted, const server_list& configured, const std::set<server_id>& ignored
) {
    if (!share_a_server(wanted, configured)) {
        return {};
    }
    std::vector<std::string> steps;
    for (const auto& [id, server] : wanted.servers) {
        const auto found = configured.servers.find(id);
        const bool agrees =
            found != configured.servers.end() && is_same_line(server, found->second);
        if (!agrees && !ignored.contains(id)) {
            steps.push_back(fmt::format("write server.{}={}", id.value, to_string(server)));
        }
    }
    for (const auto& [id, server] : configured.servers) {
        if (!wanted.servers.contains(id) && !ignored.contains(id)) {
            steps.push_back(fmt::format("remove server.{}", id.value));
        }
    }
    if (ignored.empty() && votes_of(wanted) != votes_of(configured)) {
        steps.emplace_back("copy the lines group.N and weight.N from /zookeeper/config");
    }
    return fmt::format("{}", fmt::join(steps, ", "));
}

result<server_list, std::string> parse_members(std::string_view text, const std::string& sender) {
    server_list members;
    for (const std::string_view line : text::split(text, '\n')) {
        const std::size_t equals = line.find('=');
        const bool is_member_line = line.starts_with("server.") || line.starts_with("group.") ||
                                    line.starts_with("weight.");
        if (!is_member_line || equals == std::string_view::npos) {
            continue;
        }
        const auto added = add_line(members, line.substr(0, equals), line.substr(equals + 1));
        if (!added) {
            return unexpected{fmt::format(
                "the line \"{}\" of ZooKeeper's configuration is not supported: {}",
                text::printable(line),
                added.error()
            )};
        }
    }
    for (auto& [id, server] : members.servers) {
        if (std::string& host = server.addresses.front().host; fence::is_wildcard(host)) {
            host = sender;
        }
    }
    return members;
}

std::string members_text(const server_list& members) {
    std::string text;
    for (const auto& [id, server] : members.servers) {
        text += fmt::format("server.{}={}\n", id.value, to_string(server));
    }
    for (const auto& [group, ids] : members.groups) {
        text += fmt::format("group.{}=", group);
        for (const server_id id : ids) {
            text += to_string(id) + ':';
        }
        text.back() = '\n';
    }
    for (const auto& [id, weight] : members.weights) {
        text += fmt::format("weight.{}={}\n", id.value, weight);
    }
    return text;
}

server_list standalone_members(const endpoint& client_address) {
    server_list members;
    members.servers[server_id{1}].addresses = {
        {client_address.host, client_address.port, client_address.port}};
    return members;
}

endpoint quorum_address(const ensemble_server& server) {
    return {server.addresses.front().host, server.addresses.front().quorum_port};
}

endpoint election_address(const ensemble_server& server) {
    return {server.addresses.front().host, server.addresses.front().election_port};
}

std::vector<endpoint> quorum_addresses(const server_list& members) {
    std::vector<endpoint> found;
    for (const auto& [id, server] : members.servers) {
        if (is_voter(server)) {
            found.push_back(quorum_address(server));
        }
    }
    return found;
}

std::vector<endpoint> election_addresses(const server_list& members) {
    std::vector<endpoint> found;
    for (const auto& [id, server] : members.servers) {
        found.push_back(election_address(server));
    }
    return found;
}

bool is_quorum(const server_list& members, function_ref<bool(server_id)> counts) {
    auto groups = members.groups;
    for (const auto& [id, server] : members.servers) {
        if (members.groups.empty() && is_voter(server)) {
            groups[0].push_back(id);
        }
    }
    int group_count = 0;
    int won_count = 0;
    for (const auto& [group, ids] : groups) {
        std::uint64_t total = 0;
        std::uint64_t counted = 0;
        for (const server_id id : ids) {
            const auto given = members.weights.find(id);
            const std::uint64_t weight = given == members.weights.end() ? 1 : given->second;
            total += weight;
            counted += counts(id) ? weight : 0;
        }
        group_count += total > 0 ? 1 : 0;
        won_count += 2 * counted > total ? 1 : 0;
    }
    return 2 * won_count > group_count;
}

std::optional<std::map<server_id, server_id>>
assign_old_logs(const server_list& old, const server_list& replacement) {
    constexpr std::size_t voter_count_max = 15; // each subset of them is tried
    const std::vector<server_id> voters = voters_of(replacement);
    if (voters.size() > voter_count_max) {
        return std::nullopt;
    }
    std::map<server_id, server_id> assigned = pair_voters(old, replacement);
    for (std::size_t subset = 0; subset < std::size_t{1} << voters.size(); ++subset) {
        std::set<server_id> electing;
        std::set<server_id> read;
        for (std::size_t index = 0; index < voters.size(); ++index) {
            if ((subset >> index & 1U) != 0) {
                electing.insert(voters[index]);
            }
        }
        for (const auto& [reader, log] : assigned) {
            if (electing.contains(reader)) {
                read.insert(log);
            }
        }
        if (is_quorum(replacement, [&](server_id id) { return electing.contains(id); }) &&
            is_quorum(old, [&](server_id id) { return !read.contains(id); })) {
            return std::nullopt;
        }
    }
    return assigned;
}

bool share_a_server(const server_list& left, const server_list& right) {
    return std::any_of(left.servers.begin(), left.servers.end(), [&](const auto& each) {
        return find_same(right, each) != nullptr;
    });
}

bool is_replaced_in_place(const server_list& old, const server_list& replacement) {
    return old.servers.size() == replacement.servers.size() && old.groups == replacement.groups &&
           old.weights == replacement.weights &&
           std::all_of(old.servers.begin(), old.servers.end(), [&](const auto& each) {
               const ensemble_server* const other = find_same(replacement, each);
               return other != nullptr && other->role == each.second.role;
           });
}

} // namespace conclave::takeover
