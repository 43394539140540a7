/// /metrics, and of /v1: status, ensemble, configuration, log level.
#include "server/ports/admin/metrics/prometheus.hpp"
#include "server/ports/admin/metrics/tenant_metrics.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

constexpr std::pair<bytes_view, log_level> level_names[] = {
    {"debug", log_level::debug},
    {"info", log_level::info},
    {"warning", log_level::warning},
    {"error", log_level::error}};

void answer_log_level(const route_context& context, const routed_request& asked) {
    for (const auto& [name, level] : level_names) {
        if (level == context.logging.get()) {
            respond_json(asked, {{"level", name}});
        }
    }
}

void set_log_level(const route_context& context, const routed_request& asked) {
    const nlohmann::json body = parse_body(asked.asked().body).value_or(nullptr);
    for (const auto& [name, level] : level_names) {
        if (body.is_object() && body.contains("level") && body["level"] == name) {
            log(log_level::info, "log level set level={} by={}", name, asked.asked().peer_ip);
            context.logging.set(level);
            note(context.audit, asked.asked(), asked.by.who, "setLogLevel", bytes{name}, true);
            return answer_log_level(context, asked);
        }
    }
    asked.exchange->respond(
        problem(400, "the body must be {\"level\": L}, where L is debug, info, warning or error")
    );
}

json configuration_json(const route_context& context) {
    json effective = json::object();
    json changed = json::array();
    const std::vector<std::string>& defaults = context.default_configuration;
    for (const std::string& line : context.effective_configuration) {
        const std::size_t equals = line.find('=');
        const std::string key = line.substr(0, equals);
        effective[key] = line.substr(equals + 1);
        if (std::ranges::find(defaults, line) == defaults.end()) {
            changed.push_back(key);
        }
    }
    return {{"effective", std::move(effective)}, {"changed", std::move(changed)}};
}

/// The names are as protected as etcd's MemberList.
ensemble_view ensemble_for(const caller& by, server_view& view, replica::instant now) {
    ensemble_view seen = view.ensemble_now(now);
    for (member_condition& each : seen.members) {
        if (!each.name.empty() && !may_see_keys(view.protections(), by)) {
            each.name.clear();
        }
    }
    return seen;
}

} // namespace

void add_metrics_route(route_table& to, const route_context& context) {
    to.add({"GET", "/metrics", operation::read_metrics, [&context](const routed_request& asked) {
                context.core.ask_at_once(
                    [by = asked.by](server_view& view, replica::instant now) {
                        measured_facts measured = view.measured_now(by, now);
                        measured.load = view.load_now(by, now);
                        prometheus::exposition of_tenants;
                        add_tenant_metrics(of_tenants, view.tenant_usage());
                        add_quota_metrics(of_tenants, view, measured.quotas);
                        measured.registered_metrics =
                            view.registered_metrics(false, now) + of_tenants.take();
                        return measured;
                    },
                    [asked](const measured_facts& measured) {
                        asked.exchange->respond(
                            {200,
                             bytes{prometheus_content_type},
                             prometheus_text(measured, read_process_facts()),
                             {}}
                        );
                    }
                );
            }});
}

void add_server_routes(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/status", operation::read_status, [&context](const routed_request& asked) {
                context.core.ask_at_once(
                    [by = asked.by](server_view& view, replica::instant now) {
                        return view.measured_now(by, now);
                    },
                    [asked](const measured_facts& measured) {
                        respond_json(asked, status_json(measured));
                    }
                );
            }});
    to.add({"GET", "/v1/ensemble", operation::read_status, [&context](const routed_request& asked) {
                context.core.ask_at_once(
                    std::bind_front(ensemble_for, asked.by),
                    [asked](const ensemble_view& seen) { respond_json(asked, ensemble_json(seen)); }
                );
            }});
    to.add(
        {"GET",
         "/v1/configuration",
         operation::read_status,
         [&context](const routed_request& asked) {
             respond_json(asked, configuration_json(context));
         }}
    );
    to.add({"GET", "/v1/log-level", operation::read_status, context.serving(answer_log_level)});
    constexpr std::size_t level_size_max = 256;
    to.add(
        {"PUT", "/v1/log-level", operation::operate, context.serving(set_log_level), level_size_max}
    );
}

} // namespace conclave::admin
