#include "server/core/replica/configured_members.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "conclave/server_list.hpp"

namespace conclave::replica {

namespace {

/// Whether both have the same id, role, group and weight; addresses are a matter of their own.
bool is_same_seat(const zab::member& one, const zab::member& other) {
    return one.id == other.id && one.is_voter == other.is_voter && one.group == other.group &&
           one.weight == other.weight;
}

bool is_unspecified(const std::string& host) {
    return host == "0.0.0.0" || host == "::";
}

/// Where the other servers reach a server; its own line may say so as well.
std::optional<std::vector<conclave::peer_address>> reachable_addresses(bytes_view line) {
    const auto server = parse_server(line);
    if (!server ||
        std::any_of(server->addresses.begin(), server->addresses.end(), [](const auto& at) {
            return is_unspecified(at.host);
        })) {
        return std::nullopt;
    }
    return server->addresses;
}

/// The same line with other addresses between servers.
bytes with_addresses(bytes_view line, std::vector<conclave::peer_address> addresses) {
    auto server = parse_server(line);
    if (!server) {
        return bytes{line};
    }
    server->addresses = std::move(addresses);
    return to_string(*server);
}

} // namespace

bool lists_same_servers(const zab::membership& one, const zab::membership& other) {
    return std::ranges::equal(one.members, other.members, is_same_seat);
}

configured_members::configured_members(server_id self, zab::membership own) : self_(self) {
    lists_.emplace(self, std::move(own));
}

void configured_members::learn(server_id from, zab::membership list) {
    is_settled_ = false;
    lists_.insert_or_assign(from, std::move(list));
}

void configured_members::forget(server_id gone) {
    is_settled_ = false;
    lists_.erase(gone);
}

const zab::membership* configured_members::list_of(server_id server) const {
    const auto found = lists_.find(server);
    return found == lists_.end() ? nullptr : &found->second;
}

bool configured_members::agrees_with(const zab::membership& list) const {
    return lists_same_servers(own(), list);
}

/// The line of the own file, with the addresses on which the files of the other servers agree.
/// Where they do not agree, or there are none, `otherwise` stays.
bytes configured_members::address_of(const zab::member& which, const bytes& otherwise) const {
    std::optional<std::vector<conclave::peer_address>> agreed;
    for (const auto& [from, list] : lists_) {
        const zab::member* const named = list.find(which.id);
        const auto told = from == which.id || named == nullptr
                              ? std::nullopt
                              : reachable_addresses(named->address);
        if (told && agreed && *told != *agreed) {
            return otherwise;
        }
        agreed = told ? told : agreed;
    }
    return agreed ? with_addresses(which.address, *std::move(agreed)) : otherwise;
}

zab::membership configured_members::with_agreed_addresses(zab::membership list) const {
    for (zab::member& each : list.members) {
        each.address = address_of(each, each.address);
    }
    return list;
}

bool configured_members::agree_on(const zab::membership& list, const zab::membership& members)
    const {
    return members.is_quorum([&](const zab::member& each) {
        const auto told = lists_.find(each.id);
        return told != lists_.end() && lists_same_servers(told->second, list);
    });
}

/// There is at most one: two quorums of `in_force` share a server.
const zab::membership* configured_members::agreed_list(const zab::membership& in_force) const {
    for (const auto& [from, list] : lists_) {
        if (agree_on(list, in_force) && agree_on(list, list)) {
            return &list;
        }
    }
    return nullptr;
}

std::optional<zab::membership> configured_members::change_of(const zab::membership& in_force
) const {
    const zab::membership* const agreed = agreed_list(in_force);
    if (agreed == nullptr) {
        return std::nullopt;
    }
    zab::membership next = *agreed;
    for (zab::member& each : next.members) {
        const zab::member* const known = in_force.find(each.id);
        each.address = address_of(each, known == nullptr ? each.address : known->address);
    }
    if (!lists_same_servers(next, in_force)) {
        return next;
    }
    // An address alone is changed only when every file is known. Files that name a server in
    // different ways would else change it back and forth with each leader.
    const bool is_any_unknown =
        std::any_of(next.members.begin(), next.members.end(), [&](const zab::member& each) {
            return !lists_.contains(each.id);
        });
    const bool is_any_moved =
        std::any_of(next.members.begin(), next.members.end(), [&](const zab::member& each) {
            return reachable_addresses(each.address) !=
                   reachable_addresses(in_force.find(each.id)->address);
        });
    return is_any_unknown || !is_any_moved ? std::nullopt : std::optional{std::move(next)};
}

bytes configured_members::difference_from(const zab::membership& in_force) const {
    std::vector<bytes> parts;
    for (const zab::member& each : in_force.members) {
        const zab::member* const listed = own().find(each.id);
        if (listed == nullptr) {
            parts.push_back(fmt::format("lacks server {}", each.id.value));
        } else if (listed->is_voter != each.is_voter) {
            const bytes_view role = listed->is_voter ? "a participant" : "an observer";
            parts.push_back(fmt::format("makes server {} {}", each.id.value, role));
        } else if (!is_same_seat(*listed, each)) {
            parts.push_back(fmt::format("changes group or weight of server {}", each.id.value));
        }
    }
    for (const zab::member& each : own().members) {
        if (in_force.find(each.id) == nullptr) {
            parts.push_back(fmt::format("adds server {}", each.id.value));
        }
    }
    return fmt::format("{}", fmt::join(parts, ", "));
}

} // namespace conclave::replica
