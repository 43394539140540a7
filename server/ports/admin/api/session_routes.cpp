/// Of /v1, who is there: sessions, where their clients are, and what each of them owns.
#include "server/ports/admin/api/session_page.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

/// How much of what one session owns is told.
constexpr std::size_t owned_count_max = 1000;

/// Answers with a problem and returns nothing if a parameter is invalid.
std::optional<session_query> session_query_of(const routed_request& asked) {
    const auto refuse = [&](bytes_view why) {
        asked.exchange->respond(problem(400, why));
        return std::nullopt;
    };
    constexpr std::int64_t offset_max = std::numeric_limits<std::int32_t>::max();
    const auto limit = page_limit(asked);
    const auto offset = limit ? number_parameter(asked, "offset", 0, offset_max, 0) : std::nullopt;
    if (!offset) {
        return std::nullopt;
    }
    const std::optional<bytes_view> after_text = asked.asked().parameter("after");
    const std::optional<std::int64_t> after = after_text ? parse_hex(*after_text) : std::nullopt;
    if (after_text && !after) {
        return refuse("the parameter after must be a session id, such as 0x1f");
    }
    const auto& names = session_order_names;
    const auto* const order =
        std::ranges::find(names, asked.asked().parameter("sort").value_or("id"));
    if (order == names.end()) {
        return refuse(fmt::format("the parameter sort must be one of: {}", fmt::join(names, ", ")));
    }
    session_query query{
        after,
        static_cast<std::size_t>(*limit),
        bytes{asked.asked().parameter("match").value_or("")},
        static_cast<session_order>(order - names.begin()),
        asked.asked().has_flag("descending"),
        static_cast<std::size_t>(*offset)};
    if (after && !query.ascends_by_id()) {
        return refuse(
            "the parameter after needs the default order; use offset with sort or descending"
        );
    }
    return query;
}

void get_sessions(const route_context& context, const routed_request& asked) {
    const std::optional<session_query> query = session_query_of(asked);
    if (!query) {
        return;
    }
    placed_sessions listed;
    listed.match = query->match;
    listed.ephemerals.by = asked.by;
    context.core.ask_in_slices(
        std::move(listed),
        &placed_sessions::step,
        [asked, query](placed_sessions& found) {
            respond_json(asked, sessions_json(page_of(found, *query)));
        }
    );
}

// ---- one session ----

struct session_detail {
    caller by;
    session_id id;
    std::optional<session_facts> session;
    std::optional<connection_facts> connection;
    std::optional<client_place> place;
    bool knows_deadline = true; ///< though the client is connected elsewhere
    std::vector<bytes> ephemerals;
    std::size_t ephemeral_count = 0;
    std::vector<std::pair<bytes, bytes>> watches; ///< path and kind
    std::size_t position = 0;
    bool has_begun = false;
    std::int64_t now_wall_ms = 0;
    std::int64_t now_ms = 0;

    bool step(server_view& view, replica::instant now);

private:
    void begin(server_view& view, replica::instant now);
    void add_watch(server_view& view, bytes_view path, visible_names& names);
};

void session_detail::begin(server_view& view, replica::instant now) {
    has_begun = true;
    now_wall_ms = now.wall_ms;
    now_ms = now.monotonic / std::chrono::milliseconds{1};
    const session::session_state* const state = view.zookeeper().sessions().find(id);
    if (state == nullptr) {
        return;
    }
    session = session_facts{
        id,
        state->timeout,
        state->deadline,
        now.wall_ms + (state->deadline - now.monotonic) / std::chrono::milliseconds{1}};
    place = view.place_of(id, now);
    knows_deadline = view.server().is_leading();
    const std::set<bytes>& owned = view.zookeeper().nodes().ephemerals_of(id);
    ephemeral_count = owned.size();
    visible_names names{view, by};
    for (const bytes& path : owned) {
        if (ephemerals.size() == owned_count_max) {
            break;
        }
        ephemerals.push_back(names.part_of(path));
    }
    if (const zookeeper::connection* const known = view.zookeeper().connection_of(id)) {
        connection = view.facts_of(*known);
    }
}

void session_detail::add_watch(server_view& view, bytes_view path, visible_names& names) {
    using selection = session::watch_selection;
    for (const auto& [kind, name] :
         {std::pair<selection, bytes_view>{selection::data, "data"},
          {selection::child, "child"},
          {selection::persistent, "persistent"},
          {selection::recursive, "persistent_recursive"}}) {
        if (view.zookeeper().watches().contains(connection->id, path, kind)) {
            watches.emplace_back(names.part_of(path), name);
        }
    }
}

bool session_detail::step(server_view& view, replica::instant now) {
    constexpr std::size_t slice = 512;
    if (!has_begun) {
        begin(view, now);
    }
    if (!connection) {
        return true;
    }
    visible_names names{view, by};
    const auto visit = [&](bytes_view path, session::watcher_id watcher) {
        if (watcher == connection->id && watches.size() < owned_count_max) {
            add_watch(view, path, names);
        }
    };
    position = view.zookeeper().watches().visit_some(position, slice, visit);
    return position == 0;
}

void get_session(const route_context& context, const routed_request& asked) {
    const std::optional<session_id> id = session_id_of(asked);
    if (!id) {
        return;
    }
    session_detail detail;
    detail.by = asked.by;
    detail.id = *id;
    context.core.ask_in_slices(
        std::move(detail),
        &session_detail::step,
        [asked](const session_detail& found) {
            if (!found.session) {
                return asked.exchange->respond(problem(404, "no such session; it may have expired")
                );
            }
            session_page page;
            page.now_wall_ms = found.now_wall_ms;
            page.now_ms = found.now_ms;
            page.ephemeral_counts[found.id] = found.ephemeral_count;
            page.knows_deadlines = found.knows_deadline;
            if (found.place) {
                page.places.emplace(found.id, *found.place);
            }
            if (found.connection) {
                page.connections.emplace(found.id, *found.connection);
            }
            json told = session_json(*found.session, page);
            told["ephemerals"] = found.ephemerals;
            json watches = json::array();
            for (const auto& [path, kind] : found.watches) {
                watches.push_back({{"path", path}, {"kind", kind}});
            }
            told["watches"] = std::move(watches);
            respond_json(asked, told);
        }
    );
}

} // namespace

void add_session_routes(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/sessions", operation::read_status, context.serving(get_sessions)});
    to.add({"GET", "/v1/sessions/*", operation::read_status, context.serving(get_session)});
}

} // namespace conclave::admin
