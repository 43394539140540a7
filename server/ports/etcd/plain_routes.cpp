#include "server/ports/etcd/plain_routes.hpp"

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/ports/etcd/health_check.hpp"
#include "server/ports/etcd/web_refusal.hpp"

#include <fmt/format.h>

namespace conclave::etcd {

namespace {

class version_page final : public web_exchange {
public:
    version_page(std::uint32_t stream, const web_settings& settings)
        : web_exchange(stream, settings) {
        respond(
            200,
            "application/json",
            fmt::format(
                R"({{"etcdserver":"{0}","etcdcluster":"{1}","storage":"{1}"}})",
                settings.version,
                kv::first_of_series(settings.version)
            )
        );
    }
};

class metrics_page final : public web_exchange {
public:
    metrics_page(std::uint32_t stream, const web_settings& settings, session_requests& into)
        : web_exchange(stream, settings) {
        into.metrics.push_back(stream);
    }

    void deliver_metrics(bytes_view page) override {
        respond(200, "text/plain; version=0.0.4; charset=utf-8", bytes{page});
    }
};

} // namespace

std::unique_ptr<web_exchange> begin_plain_exchange(
    std::uint32_t stream,
    const request_head& request,
    const web_settings& settings,
    session_requests& into
) {
    const bytes_view path = request.path();
    const health_report report = find_health_report(path);
    const bool is_version = path == "/version" && !settings.serves_probes_only;
    if (!is_version && path != "/metrics" && report == nullptr) {
        return std::make_unique<web_refusal>(stream, settings, 404, "404 page not found");
    }
    if (path == "/metrics" && (request.method == "GET" || request.method == "HEAD")) {
        return std::make_unique<metrics_page>(stream, settings, into);
    }
    if (request.method != "GET") {
        return std::make_unique<web_refusal>(
            stream, settings, 405, "Method Not Allowed", name_values{{"allow", "GET"}}
        );
    }
    if (path == "/version") {
        return std::make_unique<version_page>(stream, settings);
    }
    return std::make_unique<health_check>(stream, request, settings, report, into);
}

} // namespace conclave::etcd
