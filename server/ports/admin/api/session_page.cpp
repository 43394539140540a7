#include "server/ports/admin/api/session_page.hpp"

#include "server/ports/admin/facts/values.hpp"
#include "server/ports/admin/routing/api_json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

json connection_json(const connection_facts& of, std::int64_t now_ms) {
    const zookeeper::connection_statistics& counted = of.statistics;
    return {
        {"address", address(of.peer).substr(1)},
        {"established_ms", counted.established_wall_ms},
        {"idle_ms",
         counted.last_response_ms == 0 ? json(nullptr) : json(now_ms - counted.last_response_ms)},
        {"received_count", counted.received},
        {"sent_count", counted.sent},
        {"outstanding_count", of.outstanding},
        {"last_zxid", hex(counted.last_zxid.value)},
        {"latency_ms_max", counted.latency_ms_max}};
}

/// "10.0.0.1" of "10.0.0.1:5000".
bytes_view host_of(bytes_view client_address) {
    return client_address.substr(0, client_address.rfind(':'));
}

/// Hosts by the number of their sessions, the first twenty.
std::vector<host_count> busiest_hosts(const session_page& page) {
    constexpr std::size_t count_max = 20;
    std::map<bytes, std::size_t, std::less<>> counted;
    for (const session_facts& each : page.sessions) {
        const auto place = page.places.find(each.id);
        if (place != page.places.end()) {
            ++counted[bytes{host_of(place->second.address)}];
        }
    }
    std::vector<host_count> hosts;
    hosts.reserve(counted.size());
    for (const auto& [host, count] : counted) {
        hosts.push_back({host, count});
    }
    std::ranges::stable_sort(hosts, std::ranges::greater{}, &host_count::session_count);
    hosts.resize(std::min(hosts.size(), count_max));
    return hosts;
}

/// Pads each run of digits with zeros, so that 10.0.0.9 sorts before 10.0.0.10.
bytes with_padded_numbers(bytes_view text) {
    constexpr std::size_t width = 5; // of a port
    bytes padded;
    while (!text.empty()) {
        const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
        const std::size_t taken = std::max<std::size_t>(digits, 1);
        padded.append(digits == 0 ? 0 : width - std::min(digits, width), '0');
        padded += text.substr(0, taken);
        text.remove_prefix(taken);
    }
    return padded;
}

/// A number or a text; nothing if this server does not know it.
using sort_value = std::optional<std::pair<std::int64_t, bytes>>;

sort_value sort_value_of(const session_facts& of, const session_page& page, session_order by) {
    const auto number = [](auto value) {
        return sort_value{{static_cast<std::int64_t>(value), bytes{}}};
    };
    const auto place = page.places.find(of.id);
    const bool is_placed = place != page.places.end();
    const auto connection = page.connections.find(of.id);
    const bool is_here = connection != page.connections.end();
    switch (by) {
    case session_order::address:
        return is_placed ? sort_value{{0, with_padded_numbers(place->second.address)}}
                         : std::nullopt;
    case session_order::server:
        return is_placed ? number(place->second.server.value) : std::nullopt;
    case session_order::ephemerals:
        return number(page.ephemeral_counts.at(of.id));
    case session_order::idle:
        return is_here && connection->second.statistics.last_response_ms != 0
                   ? number(page.now_ms - connection->second.statistics.last_response_ms)
                   : std::nullopt;
    case session_order::expiry:
        return is_here || page.knows_deadlines ? number(of.deadline.count()) : std::nullopt;
    case session_order::timeout:
        return number(of.timeout.count());
    case session_order::requests:
        return is_here ? number(connection->second.statistics.received) : std::nullopt;
    case session_order::id:
        break;
    }
    return number(of.id.value);
}

/// Sessions with equal values keep their order.
void sort_sessions(session_page& page, const session_query& asked) {
    std::vector<std::pair<sort_value, session_facts>> rows;
    rows.reserve(page.sessions.size());
    for (const session_facts& each : page.sessions) {
        rows.emplace_back(sort_value_of(each, page, asked.order), each);
    }
    std::stable_sort(rows.begin(), rows.end(), [&](const auto& left, const auto& right) {
        if (!left.first || !right.first) {
            return left.first.has_value();
        }
        return asked.is_descending ? *right.first < *left.first : *left.first < *right.first;
    });
    for (std::size_t index = 0; index < rows.size(); ++index) {
        page.sessions[index] = rows[index].second;
    }
}

/// Leaves the sessions that are asked for.
void keep_asked(
    session_page& page, const session_query& asked, const std::set<session_id>& owners
) {
    if (!asked.match.empty()) {
        std::erase_if(page.sessions, [&](const session_facts& each) {
            const auto place = page.places.find(each.id);
            const bool is_at = place != page.places.end() &&
                               place->second.address.find(asked.match) != bytes::npos;
            return !is_at && !owners.contains(each.id) &&
                   hex(each.id.value).find(asked.match) == bytes::npos;
        });
    }
    page.matching_count = page.sessions.size();
    if (asked.after) {
        std::erase_if(page.sessions, [&](const session_facts& each) {
            return each.id.value <= *asked.after;
        });
    }
    if (!asked.ascends_by_id()) {
        sort_sessions(page, asked);
    }
    const auto skipped = static_cast<std::ptrdiff_t>(std::min(asked.offset, page.sessions.size()));
    page.sessions.erase(page.sessions.begin(), page.sessions.begin() + skipped);
    if (asked.ascends_by_id() && page.sessions.size() > asked.count_max) {
        page.next_after = page.sessions[asked.count_max - 1].id;
    }
    page.sessions.resize(std::min(page.sessions.size(), asked.count_max));
}

} // namespace

json session_json(const session_facts& of, const session_page& page) {
    const auto connection = page.connections.find(of.id);
    const bool knows_deadline = page.knows_deadlines || connection != page.connections.end();
    // A deadline is rounded up to the next of the instants at which sessions are expired.
    const std::int64_t left_ms =
        std::clamp<std::int64_t>(of.deadline_wall_ms - page.now_wall_ms, 0, of.timeout.count());
    json told{
        {"session_id", hex(of.id.value)},
        {"timeout_ms", of.timeout.count()},
        {"expires_in_ms", knows_deadline ? json(left_ms) : json(nullptr)}};
    const auto owned = page.ephemeral_counts.find(of.id);
    told["ephemeral_count"] = owned == page.ephemeral_counts.end() ? 0 : owned->second;
    const auto place = page.places.find(of.id);
    const bool is_placed = place != page.places.end();
    told["server_id"] = is_placed ? json(place->second.server.value) : json(nullptr);
    told["address"] = is_placed ? json(place->second.address) : json(nullptr);
    told["connection"] = connection == page.connections.end()
                             ? json(nullptr) // it is connected to another server, or not at all
                             : connection_json(connection->second, page.now_ms);
    return told;
}

json sessions_json(const session_page& page) {
    json sessions = json::array();
    for (const session_facts& each : page.sessions) {
        sessions.push_back(session_json(each, page));
    }
    json hosts = json::array();
    for (const host_count& each : page.hosts) {
        hosts.push_back({{"host", each.host}, {"session_count", each.session_count}});
    }
    const json next = page.next_after ? json(hex(page.next_after->value)) : json(nullptr);
    return {
        {"sessions", std::move(sessions)},
        {"next_after", next},
        {"matching_count", page.matching_count},
        {"hosts", std::move(hosts)}};
}

bool placed_sessions::step(server_view& view, replica::instant now) {
    constexpr std::size_t slice = 256;
    all.now_wall_ms = now.wall_ms;
    all.now_ms = now.monotonic / std::chrono::milliseconds{1};
    all.knows_deadlines = view.server().is_leading();
    if (!are_listed_) {
        are_listed_ = sessions.step(view, now);
        return false;
    }
    if (placed < sessions.found.size()) {
        const std::size_t end = std::min(placed + slice, sessions.found.size());
        for (; placed < end; ++placed) {
            const session_id id = sessions.found[placed].id;
            if (std::optional<client_place> place = view.place_of(id, now)) {
                all.places.emplace(id, *std::move(place));
            }
            all.ephemeral_counts[id] = view.zookeeper().nodes().ephemerals_of(id).size();
        }
        return false;
    }
    if (!are_connected_) {
        are_connected_ = connections.step(view, now);
        return are_connected_ && match.empty();
    }
    return ephemerals.step(view, now);
}

session_page page_of(placed_sessions& listed, const session_query& asked) {
    session_page page = std::move(listed.all);
    page.sessions = std::move(listed.sessions.found);
    for (connection_facts& each : listed.connections.found) {
        page.connections.emplace(each.session, std::move(each));
    }
    std::ranges::stable_sort(page.sessions, {}, &session_facts::id);
    // One that showed life while they were listed may be there twice.
    const auto is_same = [](const session_facts& left, const session_facts& right) {
        return left.id == right.id;
    };
    page.sessions.erase(
        std::unique(page.sessions.begin(), page.sessions.end(), is_same), page.sessions.end()
    );
    page.hosts = busiest_hosts(page);
    std::set<session_id> owners;
    for (const auto& [owner, path] : listed.ephemerals.found) {
        if (path.find(asked.match) != bytes::npos) {
            owners.insert(owner);
        }
    }
    keep_asked(page, asked, owners);
    return page;
}

} // namespace conclave::admin
