/// A page of /v1/sessions: which sessions it shows, and its JSON.
#pragma once

#include "server/ports/admin/view/listings.hpp"

#include <nlohmann/json_fwd.hpp>

#include <array>
#include <map>
#include <optional>
#include <vector>

namespace conclave::admin {

/// The column by which sessions are sorted. Sessions without a value in it come last.
enum class session_order { id, address, server, ephemerals, idle, expiry, timeout, requests };

/// The values of the parameter `sort`, in the order of the enumeration.
inline constexpr std::array<bytes_view, 8> session_order_names{
    "id", "address", "server", "ephemerals", "idle", "expiry", "timeout", "requests"};

/// The sessions that a request asks for.
struct session_query {
    std::optional<std::int64_t> after;
    std::size_t count_max = 0;
    bytes match; ///< in the id, the address of the client or the path of an ephemeral node
    session_order order = session_order::id;
    bool is_descending = false;
    std::size_t offset = 0; ///< so many sessions are skipped

    [[nodiscard]] bool ascends_by_id() const {
        return order == session_order::id && !is_descending;
    }
};

/// So many clients are at one host.
struct host_count {
    bytes host;
    std::size_t session_count = 0;
};

struct session_page {
    std::vector<session_facts> sessions;
    std::map<session_id, connection_facts> connections; ///< to this server
    std::map<session_id, client_place> places;
    std::map<session_id, std::size_t> ephemeral_counts;
    std::vector<host_count> hosts; ///< the busiest of all, whatever the page shows
    std::size_t matching_count = 0;
    std::optional<session_id> next_after; ///< if more follow, and they ascend by id
    bool knows_deadlines = true;          ///< of sessions that are connected elsewhere, too
    std::int64_t now_wall_ms = 0;
    std::int64_t now_ms = 0; ///< on the clock of the core
};

/// All sessions with the places of their clients, gathered on the core thread in slices.
struct placed_sessions {
    session_listing sessions;
    connection_listing connections;
    ephemeral_listing ephemerals;
    bytes match;      ///< without it, the ephemeral nodes are not looked at
    session_page all; ///< without sessions and connections
    std::size_t placed = 0;

    bool step(server_view& view, replica::instant now);

private:
    bool are_listed_ = false;
    bool are_connected_ = false;
};

/// The page that is asked for.
[[nodiscard]] session_page page_of(placed_sessions& listed, const session_query& asked);

[[nodiscard]] nlohmann::ordered_json
session_json(const session_facts& of, const session_page& page);
[[nodiscard]] nlohmann::ordered_json sessions_json(const session_page& page);

} // namespace conclave::admin
