#include "server/daemon/takeover_guard/old_logs.hpp"

#include "server/system/sockets/sockets.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace conclave::fence {

namespace {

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
        unpaired_hosts.emplace(old.servers.at(id).addresses.front().host, id);
    }
    std::map<server_id, server_id> by_host;
    std::map<server_id, server_id> by_order;
    for (std::size_t index = 0; index < std::min(old_voters.size(), new_voters.size()); ++index) {
        const server_id id = new_voters[index];
        by_order.emplace(id, old_voters[index]);
        if (const auto same =
                unpaired_hosts.extract(replacement.servers.at(id).addresses.front().host)) {
            by_host.emplace(id, same.mapped());
        }
    }
    // A server may call itself 0.0.0.0, so it takes the host that the others leave.
    for (const server_id id : new_voters) {
        if (is_wildcard(replacement.servers.at(id).addresses.front().host) &&
            unpaired_hosts.size() == 1) {
            by_host.emplace(id, unpaired_hosts.extract(unpaired_hosts.begin()).mapped());
        }
    }
    return by_host.size() == new_voters.size() ? by_host : by_order;
}

} // namespace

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

std::string objection_to_minority(
    const server_list& old,
    const std::set<server_id>& logs,
    const server_list& members,
    server_id own
) {
    if (members.servers.size() <= 1 || !members.servers.contains(own)) {
        return "this server would serve alone";
    }
    if (!is_voter(members.servers.at(own))) {
        return {};
    }
    const auto assigned = assign_old_logs(old, members);
    if (!assigned || !assigned->contains(own)) {
        return "with these server lines and weights, a quorum of the new servers could lack a "
               "majority of the logs";
    }
    const server_id needed = assigned->at(own);
    if (logs.contains(needed)) {
        return {};
    }
    return fmt::format(
        "each new server needs the log of another old one, and server {} needs that of ZooKeeper's "
        "server {}",
        own.value,
        needed.value
    );
}

} // namespace conclave::fence
