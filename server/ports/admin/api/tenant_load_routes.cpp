/// /v1/tenant-loads: the server's side of `conclave tenant load`.
#include "server/ports/admin/api/tenant_changes.hpp"
#include "server/ports/admin/routing/read_barrier.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

namespace conclave::admin {

namespace {

using entries::tenant_load;

/// Null if there is no such tenant.
nlohmann::ordered_json describe_target(const core::server& at, const bytes& name) {
    const tenants::tenant* const found = at.tenants().find(name);
    if (found == nullptr) {
        return nullptr;
    }
    const auto id_of = [](const secret& key) {
        return fmt::format("{:02x}", fmt::join(cluster_id_of(key), ""));
    };
    const secret of_ensemble = at.password_key().value();
    return {
        {"id", found->id().value},
        {"has_data", found->has_client_data()},
        {"revision", found->etcd().keys().revision()},
        {"bytes_limit", at.tenants().listed().find(name)->limit(tenant_limit::size).value()},
        {"row_format", rows::format_max},
        {"own_backups", {id_of(of_ensemble), id_of(tenants::backup_secret_of(name, of_ensemble))}}};
}

void answer_target(const route_context& context, const routed_request& asked) {
    const bytes name = asked.tail.substr(1);
    context.core.ask_at_once(
        [name](const server_view& view, replica::instant) {
            return describe_target(view.server(), name);
        },
        [asked, name](const nlohmann::ordered_json& told) {
            if (told.is_null()) {
                return asked.exchange->respond(refusal_of_change(name, tenants::outcome::not_found)
                );
            }
            respond_json(asked, told);
        }
    );
}

/// A load plans its steps by this answer, and often follows the creation of its tenant at once.
void get_target(const route_context& context, const routed_request& asked) {
    await_read_barrier(context, [&context, asked](const std::optional<http_response>& refusal) {
        refusal ? asked.exchange->respond(*refusal) : answer_target(context, asked);
    });
}

void take_step(const route_context& context, const routed_request& asked) {
    const auto action = entries::decode_tenant_action(asked.asked().body);
    const auto* const step = action ? std::get_if<tenant_load>(&*action) : nullptr;
    if (step == nullptr || step->name != asked.tail.substr(1)) {
        return asked.exchange->respond(
            problem(400, "the body is no step of a load of this tenant: use conclave tenant load")
        );
    }
    const bool is_audited = step->what == tenant_load::verb::publish;
    submit_change(context, asked, {step->name, asked.asked().body, is_audited ? "loadTenant" : ""});
}

} // namespace

void add_tenant_load_routes(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/tenant-loads/*", operation::operate, context.serving(get_target)});
    to.add(
        {"POST",
         "/v1/tenant-loads/*",
         operation::operate,
         context.serving(take_step),
         tenant_load::size_max}
    );
}

} // namespace conclave::admin
