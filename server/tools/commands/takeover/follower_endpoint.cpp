#include "server/tools/commands/takeover/follower_endpoint.hpp"

#include "server/daemon/endpoint_settings.hpp"
#include "server/daemon/operator_token.hpp"
#include "server/ports/admin/api/assets.hpp"

#include <conclave/log_line.hpp>

namespace conclave {

namespace {

admin::http_response asset_response(bytes_view type, bytes_view content) {
    return {
        200,
        fmt::format("text/{}; charset=utf-8", type),
        bytes{content},
        {{"Content-Security-Policy", bytes{admin::content_security_policy}},
         {"Cache-Control", "no-store"}}};
}

/// The public port has the probes, without which an orchestrator would restart the server.
std::vector<admin::http_door> doors_while_following(const admin::endpoint_settings& settings) {
    std::vector doors{*settings.door};
    if (settings.metrics_door && settings.is_metrics_door_public) {
        doors.push_back(*settings.metrics_door);
    }
    return doors;
}

} // namespace

class follower_endpoint::service final : public admin::http_service {
public:
    service(
        admin::endpoint_settings settings,
        bool has_public_status,
        std::function<takeover::status()> current
    )
        : settings_(std::move(settings))
        , has_public_status_(has_public_status)
        , current_(std::move(current))
        , server_(doors_while_following(settings_), settings_.limits, *this) {
        server_.start();
        log(log_level::info,
            "console at {}://{}/",
            settings_.door->security.is_required ? "https" : "http",
            to_string(endpoint{settings_.door->host, server_.ports().front()}));
    }

    admission admit(const admin::http_request& head) override {
        if (head.method != "GET" && head.method != "HEAD") {
            return {not_serving(), 0};
        }
        if (const bool is_public = head.door != 0; is_public) {
            const bool is_served = head.path == "/livez" || head.path == "/metrics";
            return is_served ? admission{} : admission{not_serving(), 0};
        }
        if (head.path == "/v1/takeover" && has_public_status_) {
            return {};
        }
        const auto needed = head.path == "/v1/takeover" ? admin::operation::read_status
                            : head.path == "/metrics"   ? admin::operation::read_metrics
                                                        : admin::operation::probe;
        const std::optional<admin::caller> by = identify(head, settings_.credentials);
        const admin::verdict decided =
            by ? authorize(settings_.access, *by, needed) : admin::verdict::not_authenticated;
        if (decided == admin::verdict::allowed) {
            return {};
        }
        return {admin::refusal_of(decided, token_file_for(head, settings_.credentials)), 0};
    }

    void serve(const admin::exchange_pointer& asked) override {
        asked->respond(response_to(asked->request().path));
    }

private:
    static admin::http_response not_serving() {
        return admin::problem(
            503, "this server follows ZooKeeper and does not serve yet; see /v1/takeover"
        );
    }

    [[nodiscard]] admin::http_response response_to(bytes_view path) const {
        if (path == "/") {
            return asset_response("html", admin::asset_takeover_html);
        }
        if (path == "/takeover.js") {
            return asset_response("javascript", admin::asset_takeover_js);
        }
        if (path == "/console.css") {
            return asset_response("css", admin::asset_console_css);
        }
        if (path == "/v1/takeover") {
            return {200, "application/json", to_json_text(current_()), {}};
        }
        if (path == "/metrics") {
            return {200, "text/plain; version=0.0.4", to_metrics(current_()), {}};
        }
        if (path == "/livez") {
            return {200, "text/plain", "ok\n", {}};
        }
        return not_serving();
    }

    admin::endpoint_settings settings_;
    bool has_public_status_;
    std::function<takeover::status()> current_;
    admin::http_server server_;
};

follower_endpoint::follower_endpoint(
    const configuration::loaded& read, std::function<takeover::status()> current
) {
    admin::endpoint_settings made = make_endpoint_settings(read);
    if (!made.door) {
        return;
    }
    if (made.access.authorization_required && made.credentials.token.empty()) {
        operator_token kept = keep_operator_token(read.values.data_directory);
        made.credentials.token = std::move(kept.text);
        made.credentials.token_file = std::move(kept.file);
    }
    try {
        service_ = std::make_unique<service>(
            std::move(made), read.values.takeover.has_public_status, std::move(current)
        );
    } catch (const std::runtime_error& problem) {
        log(log_level::warning, "following without the admin endpoint: {}", problem.what());
    }
}

follower_endpoint::~follower_endpoint() = default;

} // namespace conclave
