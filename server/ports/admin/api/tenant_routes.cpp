/// /v1/tenants: operators list, create, change and delete tenants.
#include "server/ports/admin/api/tenant_changes.hpp"
#include "server/ports/admin/routing/api_json.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <ranges>

namespace conclave::admin {

namespace {

using entries::tenant_change;
using tenant_json = nlohmann::ordered_json;

// ---- the list ----

tenant_json tenant_row(const tenants::usage& of) {
    const bool is_default = of.of.id == tenant_id{};
    tenant_json limits = tenant_json::object();
    for (const tenant_limit_facts& each : tenant_limit_list) {
        const auto value = is_default ? std::nullopt : of.of.limit(each.which);
        limits[bytes{each.field}] = value ? tenant_json(*value) : tenant_json(nullptr);
    }
    return {
        {"name", of.of.name},
        {"limits", std::move(limits)},
        {"bytes", of.node_size + of.key_size},
        {"znode_bytes", of.node_size},
        {"key_bytes", of.key_size},
        {"has_space_alarm", of.has_space_alarm},
        {"znode_count", of.node_count},
        {"key_count", of.key_count},
        {"session_count", of.session_count},
        {"connection_count", of.connection_count},
        {"watch_count", of.watch_count},
        {"request_count", of.request_count},
        {"delayed_count", of.delayed_count},
        {"refused_connection_count", of.refused_connection_count}};
}

struct tenant_listing {
    std::vector<tenants::usage> all;
    std::size_t deleting_count = 0;
    bool is_new = false;
    bool is_witness = false;
};

tenant_listing list_tenants(const server_view& view, replica::instant /*now*/) {
    const core::server& server = view.server();
    tenant_listing made{
        view.tenant_usage(),
        server.tenants().listed().deleted().size(),
        server.is_new(),
        server.is_witness()};
    made.all.insert(
        made.all.begin(),
        tenants::usage_of({{}, bytes{default_tenant}, {}}, server.zookeeper(), server.etcd())
    );
    return made;
}

void get_tenants(const route_context& context, const routed_request& asked) {
    context.core.ask_at_once(list_tenants, [asked](const tenant_listing& listed) {
        if (listed.is_new) {
            return asked.exchange->respond(refusal_without_data(listed.is_witness));
        }
        tenant_json rows = tenant_json::array();
        std::ranges::transform(listed.all, std::back_inserter(rows), tenant_row);
        respond_json(
            asked, {{"tenants", std::move(rows)}, {"deleting_count", listed.deleting_count}}
        );
    });
}

// ---- changes ----

/// Reads an object such as {"bytes": 1000000, "write_rate": null}.
result<std::vector<entries::limit_value>, bytes> tenant_limits_in(const bytes& text) {
    const nlohmann::json body =
        text.empty() ? nlohmann::json::object() : parse_body(text).value_or(nullptr);
    if (!body.is_object()) {
        return unexpected{
            bytes{"the body must be an object of limits, such as {\"bytes\": 1000000}"}};
    }
    std::vector<entries::limit_value> limits;
    for (const auto& [field, value] : body.items()) {
        const auto* const known =
            std::ranges::find(tenant_limit_list, field, &tenant_limit_facts::field);
        if (known == tenant_limit_list.end()) {
            return unexpected{fmt::format(
                "there is no limit \"{}\"; the limits are {}",
                text::printable(field),
                fmt::join(
                    tenant_limit_list | std::views::transform(&tenant_limit_facts::field), ", "
                )
            )};
        }
        const std::int64_t number = value.is_number_integer() ? value.get<std::int64_t>() : -1;
        if (!value.is_null() && (number < known->lowest || number > known->highest)) {
            return unexpected{fmt::format(
                "{} must be a whole number from {} to {}, or null for the default",
                field,
                known->lowest,
                known->highest
            )};
        }
        limits.push_back(
            {static_cast<std::uint8_t>(known->which),
             value.is_null() ? entries::limit_value::usual : number}
        );
    }
    return limits;
}

void change_tenant(
    const route_context& context, tenant_change::verb verb, const routed_request& asked
) {
    const bytes name = asked.tail.substr(1);
    if (const std::optional<bytes> objection = objection_to_tenant_name(name)) {
        return asked.exchange->respond(problem(400, *objection));
    }
    auto limits = tenant_limits_in(asked.asked().body);
    if (!limits) {
        return asked.exchange->respond(problem(400, limits.error()));
    }
    constexpr std::array<bytes_view, 3> operations{"createTenant", "setTenant", "deleteTenant"};
    submit_change(
        context,
        asked,
        {name,
         encode(tenant_change{verb, name, *std::move(limits)}),
         operations.at(std::to_underlying(verb)),
         verb == tenant_change::verb::create ? 201U : 200U}
    );
}

} // namespace

void add_tenant_routes(route_table& to, const route_context& context) {
    constexpr std::size_t limits_size_max = 4096;
    const auto add = [&](const char* method, tenant_change::verb verb, std::size_t size_max) {
        to.add(
            {method,
             "/v1/tenants/*",
             operation::operate,
             std::bind_front(change_tenant, std::cref(context), verb),
             size_max}
        );
    };
    to.add({"GET", "/v1/tenants", operation::operate, context.serving(get_tenants)});
    add("POST", tenant_change::verb::create, limits_size_max);
    add("PUT", tenant_change::verb::set, limits_size_max);
    add("DELETE", tenant_change::verb::remove, 0);
}

} // namespace conclave::admin
