#include "server/ports/admin/api/all_routes.hpp"

#include "server/ports/admin/api/health_routes.hpp"
#include "server/ports/admin/routing/pretty_json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>

namespace conclave::admin {

namespace {

/// What the caller may do here: the console shows no button that would be refused.
void add_access_route(route_table& to, const route_context& context, const access::policy& access) {
    const auto tell = [&access](const routed_request& asked, bool are_keys_open) {
        constexpr std::array names{"anybody", "user", "operator"};
        nlohmann::ordered_json may;
        for (const operation each : all_operations) {
            may[bytes{name_of(each)}] = authorize(access, asked.by, each) == verdict::allowed &&
                                        (each != operation::write_key || are_keys_open);
        }
        respond_json(
            asked,
            {{"role", names[static_cast<std::size_t>(asked.by.is)]},
             {"writes_enabled", access.writes_enabled},
             {"may", std::move(may)}}
        );
    };
    const auto serve = [&context, tell](const routed_request& asked) {
        // Only the rights of the super user depend on the state, so others do not wait for the
        // core.
        if (asked.by.is != role::operator_ || asked.by.has_token) {
            return tell(asked, true);
        }
        context.core.ask_at_once(
            [by = asked.by](const server_view& view, replica::instant) {
                return may_change_keys(view.protections(), by);
            },
            [tell, asked](bool are_keys_open) { tell(asked, are_keys_open); }
        );
    };
    to.add({"GET", "/v1/access", operation::see_console, serve});
}

/// Adds routes that show nodes, keys or sessions. A new member or a witness refuses them, instead
/// of showing existing data as missing.
void add_data_routes(route_table& to, const route_context& context) {
    route_table unguarded;
    add_node_routes(unguarded, context);
    add_lock_routes(unguarded, context);
    add_key_routes(unguarded, context);
    add_size_route(unguarded, context);
    add_session_routes(unguarded, context);
    const auto has_data = std::make_shared<bool>(false); // once true, the core is not asked again
    for (route each : unguarded.all()) {
        each.serve = [&context, has_data, serve = each.serve](const routed_request& asked) {
            if (*has_data) {
                return serve(asked);
            }
            context.core.ask_at_once(
                [](const server_view& view, replica::instant) {
                    return std::pair{view.server().is_new(), view.server().is_witness()};
                },
                [has_data, serve, asked](std::pair<bool, bool> told) {
                    const auto [is_new, is_witness] = told;
                    *has_data = !is_new;
                    is_new ? asked.exchange->respond(refusal_without_data(is_witness))
                           : serve(asked);
                }
            );
        };
        to.add(std::move(each));
    }
}

void answer_command(
    command_answers& commands, const bytes& command_url, const routed_request& asked
) {
    const bytes_view name = bytes_view{asked.asked().path}.substr(command_url.size() + 1);
    const command_entry* const which = find_command(name);
    const auto respond = [exchange = asked.exchange](const nlohmann::ordered_json& told) {
        exchange->respond({200, "application/json", pretty(told) + "\n", {}});
    };
    if (which == nullptr) {
        return respond(command_error(name, "Unknown command: " + bytes{name}));
    }
    commands.give(*which, asked.asked(), asked.by, respond);
}

void add_command_routes(route_table& to, command_answers& commands, const bytes& url) {
    const auto list = [&url](const routed_request& asked) {
        asked.exchange->respond({200, "text/html; charset=utf-8", command_list_page(url), {}});
    };
    const auto answer = [&commands, &url](const routed_request& asked) {
        answer_command(commands, url, asked);
    };
    to.add({"GET", url, operation::read_status, list});
    for (const command_entry& each : all_commands()) {
        const operation needs = each.changes ? operation::reset_statistics : operation::read_status;
        to.add({"GET", url + "/" + bytes{each.name}, needs, answer});
        for (const bytes_view alias : each.aliases) {
            to.add({"GET", url + "/" + bytes{alias}, needs, answer});
        }
    }
    // ZooKeeper answers unknown commands with status 200 and an error.
    const auto answer_other = [list, answer](const routed_request& asked) {
        asked.tail == "/" ? list(asked) : answer(asked);
    };
    to.add({"GET", url + "/*", operation::read_status, answer_other});
}

/// The program `etcd` serves only these paths, in addition to the page and the probes.
constexpr bytes_view paths_for_etcd[] = {
    "/metrics",         "/v1/ensemble",   "/v1/history",       "/v1/key-events", "/v1/key-export",
    "/v1/key-history",  "/v1/key-locks",  "/v1/key-watchers",  "/v1/keys",       "/v1/leadership",
    "/v1/leases",       "/v1/leases/*",   "/v1/status",        "/v1/top",        "/v1/why/disk",
    "/v1/why/key-lock", "/v1/why/leases", "/v1/why/no-leader", "/v1/why/slow",   "/v1/sizes",
};

bool is_for_etcd(const route& which) {
    return which.needs == operation::see_console || which.needs == operation::probe ||
           std::ranges::count(paths_for_etcd, which.path) != 0;
}

void add_routes_of_both_protocols(route_table& to, const route_parts& parts) {
    add_asset_routes(to, parts.access);
    add_health_routes(to, parts.context, parts.health);
    add_metrics_route(to, parts.context);
    add_server_routes(to, parts.context);
    add_data_routes(to, parts.context);
    add_why_routes(to, parts.context);
    add_history_route(to, parts.context);
    add_write_routes(to, parts.clients);
    add_operator_routes(to, parts.context, parts.clients);
    add_tenant_routes(to, parts.context);
    add_tenant_load_routes(to, parts.context);
    add_watch_routes(to, parts.watches);
    add_key_write_routes(to, parts.calls, parts.value_size_max);
    add_key_export_route(to, parts.calls);
    add_key_event_route(to, parts.calls);
    add_command_routes(to, parts.commands, parts.command_url);
    add_access_route(to, parts.context, parts.access);
    add_backup_routes(
        to, parts.context, parts.backups, parts.worker, parts.command_url, parts.snapshot_commands
    );
}

} // namespace

void add_all_routes(route_table& to, const route_parts& parts) {
    route_table offered;
    add_routes_of_both_protocols(offered, parts);
    for (const route& each : offered.all()) {
        if (!parts.access.serves_only_etcd || is_for_etcd(each)) {
            to.add(each);
        }
    }
}

} // namespace conclave::admin
