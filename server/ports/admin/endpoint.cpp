#include "server/ports/admin/endpoint.hpp"

#include "server/ports/admin/api/all_routes.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <utility>

namespace conclave::admin {

namespace {

std::vector<http_door> doors_of(const endpoint_settings& configured) {
    std::vector<http_door> doors;
    for (const std::optional<http_door>& each : {configured.door, configured.metrics_door}) {
        if (each) {
            doors.push_back(*each);
        }
    }
    return doors;
}

/// Probes and the console's files are the same for all callers, and give no rights.
bool try_enter_tenant(caller& by, const http_request& head, const route& to) {
    return to.needs == operation::probe || to.needs == operation::see_console ||
           access::enter_tenant(
               by,
               head.certified_tenant,
               head.certified_subject,
               head.parameter("tenant").value_or("")
           );
}

} // namespace

endpoint::endpoint(endpoint_settings configured, std::function<void(core_gate::question)> to_core)
    : settings_(std::move(configured))
    , core_(
          std::move(to_core), [this](std::function<void()> what) { server_.post(std::move(what)); }
      )
    , context_{
          core_,
          {settings_.credentials.skip_acl, settings_.credentials.digest_enabled},
          settings_.effective_configuration,
          settings_.logging,
          [this](std::chrono::milliseconds delay, std::function<void()> what) {
              server_.call_after(delay, std::move(what));
          },
          settings_.audit,
          settings_.default_configuration}
    , clients_(
          core_,
          settings_.clients,
          settings_.frame_size_max,
          [this](std::function<void()> what) { server_.post(std::move(what)); },
          context_.call_after
      )
    , commands_(core_, settings_.effective_configuration)
    , server_(doors_of(settings_), settings_.limits, *this)
    , worker_([this](std::function<void()> what) { server_.post(std::move(what)); })
    , hub_({context_, clients_, worker_, settings_.past})
    , calls_{context_, settings_.calls, std::bind_front(&http_server::post, &server_)} {
    add_all_routes(
        routes_,
        {context_,
         clients_,
         hub_,
         calls_,
         settings_.value_size_max,
         commands_,
         settings_.command_url,
         settings_.backups,
         worker_,
         settings_.access,
         settings_.health,
         settings_.snapshot_commands}
    );
}

endpoint::~endpoint() {
    stop();
}

bytes endpoint::url() const {
    if (!settings_.door) {
        return {};
    }
    const bytes& host = settings_.door->host;
    const bool is_v6 = host.find(':') != bytes::npos && !host.starts_with('[');
    return fmt::format(
        "{}://{}{}{}:{}",
        settings_.door->security.keys == nullptr ? "http" : "https",
        is_v6 ? "[" : "",
        host,
        is_v6 ? "]" : "",
        ports().front()
    );
}

void endpoint::start() {
    if (settings_.door) {
        log(log_level::info,
            "admin endpoint url={}/ writes={}",
            url(),
            settings_.access.writes_enabled);
    }
    if (settings_.metrics_door) {
        log(log_level::info,
            "metrics url=http://{}:{}/metrics",
            settings_.metrics_door->host,
            ports().back());
    }
    server_.start();
}

void endpoint::stop() {
    server_.stop();
    // What waits there holds connections, which must go before the server does.
    core_.clear();
    tenants_.clear();
    clients_.clear();
    worker_.stop();
    hub_.clear();
    calls_.open.clear();
}

// ---- requests ----

bool endpoint::is_metrics_door(const http_request& head) const {
    return settings_.metrics_door && head.door == (settings_.door ? 1U : 0U);
}

/// Somebody claimed what is not so, or asked for a change that is not theirs to make.
void endpoint::note_refusal(const http_request& head, const identities& by, bytes_view operation)
    const {
    constexpr std::size_t path_size_max = 256;
    note(
        settings_.audit,
        head,
        by,
        operation,
        head.method + " " + head.path.substr(0, path_size_max),
        false
    );
}

std::optional<http_response>
endpoint::refuse(const http_request& head, const route_table::match& to) const {
    if (is_metrics_door(head) && head.path == every_path) {
        return http_response{204, "", "", {{"Allow", "GET, HEAD, OPTIONS"}}};
    }
    const bool is_public = is_metrics_door(head) && settings_.is_metrics_door_public;
    const bool is_probe = is_public && (head.path == "/livez" || head.path == "/readyz");
    if (to.allowed.empty() || (is_metrics_door(head) && head.path != "/metrics" && !is_probe)) {
        return problem(404, "unknown path; /v1/openapi.json lists the API");
    }
    if (head.method == "OPTIONS") {
        return http_response{204, "", "", {{"Allow", to.allowed + ", OPTIONS"}}};
    }
    if (to.found == nullptr) {
        http_response refusal =
            problem(405, "method not allowed; this path supports: " + to.allowed);
        refusal.fields.emplace_back("Allow", to.allowed + ", OPTIONS");
        return refusal;
    }
    const bytes_view token_file = token_file_for(head, settings_.credentials);
    std::optional<caller> by = identify(head, settings_.credentials);
    if (!by) {
        note_refusal(head, {}, "adminAuth");
        return refusal_of(verdict::not_authenticated, token_file, settings_.access);
    }
    if (head.parameter("tenant") == bytes_view{}) {
        return problem(400, "the parameter tenant is empty: name a tenant, or omit it");
    }
    if (!try_enter_tenant(*by, head, *to.found)) {
        note_refusal(head, by->who, "adminRequest");
        const bool is_anonymous = by->is == role::anybody && head.certified_tenant.empty();
        return is_anonymous
                   ? refusal_of(verdict::not_authenticated, token_file, settings_.access)
                   : problem(403, "permission denied: only operators may ask about another tenant");
    }
    if (!by->tenant.empty() && !is_offered_to_tenants(*to.found)) {
        return problem(
            403,
            "this request is about the whole cluster or the tenant default, so no other tenant can "
            "make it"
        );
    }
    const verdict decided = authorize(
        by->tenant.empty() ? settings_.access : access::within_tenant(settings_.access),
        *by,
        is_public ? operation::probe : to.found->needs
    );
    if (decided != verdict::allowed && head.method != "GET" && head.method != "HEAD") {
        note_refusal(head, by->who, "adminRequest");
    }
    if (decided == verdict::allowed && to.found->refuse) {
        return to.found->refuse();
    }
    return decided == verdict::allowed
               ? std::nullopt
               : std::optional{refusal_of(decided, token_file, settings_.access)};
}

http_service::admission endpoint::admit(const http_request& head) {
    const route_table::match to = routes_.find(head.method, head.path);
    return {refuse(head, to), to.found == nullptr ? 0 : to.found->body_size_max};
}

void endpoint::serve(const exchange_pointer& asked) {
    const http_request& head = asked->request();
    route_table::match to = routes_.find(head.method, head.path);
    std::optional<caller> by = identify(head, settings_.credentials);
    if (!by || !try_enter_tenant(
                   *by, head, *to.found
               )) { // the token file has changed since the request was admitted
        return asked->respond(refusal_of(verdict::not_authenticated, {}, settings_.access));
    }
    if (!by->tenant.empty() && !is_offered_to_tenants(*to.found)) {
        return asked->respond(refusal_of(verdict::not_permitted));
    }
    const routed_request routed{asked, *std::move(by), std::move(to.tail)};
    routed.by.tenant.empty() ? to.found->serve(routed) : tenants_.serve(*to.found, routed);
}

} // namespace conclave::admin
