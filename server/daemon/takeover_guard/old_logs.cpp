#include "server/daemon/takeover_guard/old_logs.hpp"

#include <fmt/format.h>

#include <vector>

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
    std::vector<server_id> unpaired = voters_of(old);
    std::map<server_id, server_id> pairs;
    for (const server_id id : voters_of(replacement)) {
        if (std::erase(unpaired, id) != 0) {
            pairs.emplace(id, id);
        }
    }
    for (const server_id id : voters_of(replacement)) {
        if (!unpaired.empty() && pairs.emplace(id, unpaired.front()).second) {
            unpaired.erase(unpaired.begin());
        }
    }
    return pairs;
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
        "the log of {} is the wrong one: server {} needs that of ZooKeeper's server {}",
        logs.empty() ? "a server without myid" : "server " + std::to_string(logs.begin()->value),
        own.value,
        needed.value
    );
}

} // namespace conclave::fence
