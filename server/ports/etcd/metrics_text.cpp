#include "server/ports/etcd/metrics_text.hpp"

#include <array>

namespace conclave::etcd {

namespace {

bytes_view grpc_type_of(kv::method what) {
    if (kv::is_stream(what)) {
        return "bidi_stream";
    }
    return kv::is_answer_stream(what) ? "server_stream" : "unary";
}

constexpr std::array<bytes_view, grpc_code_count> code_names{
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"};

using prometheus::exposition;

/// `code`: empty if the metric has no such label.
void add_call(
    exposition& to, bytes_view name, bytes_view code, kv::method what, std::int64_t count
) {
    const kv::method_description called = kv::describe(what);
    to.sample(
        name,
        {{code.empty() ? "" : "grpc_code", code},
         {"grpc_method", called.name()},
         {"grpc_service", called.service()},
         {"grpc_type", grpc_type_of(what)}},
        count
    );
}

} // namespace

void add_durations(
    exposition& to, bytes_view name, bytes_view help, const replica::latency_histogram* durations
) {
    if (durations == nullptr) {
        return;
    }
    std::array<std::chrono::microseconds, 14> bounds{};
    for (std::size_t index = 0; index < bounds.size(); ++index) {
        bounds[index] = std::chrono::milliseconds{std::int64_t{1} << index};
    }
    to.head(name, "histogram", help);
    to.histogram(name, {}, *durations, bounds);
}

void add_calls(exposition& to, const std::vector<call_counts>& calls) {
    to.head("grpc_server_started_total", "counter", "Calls that have begun");
    for (const call_counts& each : calls) {
        add_call(to, "grpc_server_started_total", {}, each.what, each.started);
    }
    to.head("grpc_server_handled_total", "counter", "Calls that have ended, by their outcome");
    for (const call_counts& each : calls) {
        for (std::size_t code = 0; code < code_names.size(); ++code) {
            if (code == 0 || each.ended[code] != 0) {
                add_call(
                    to, "grpc_server_handled_total", code_names[code], each.what, each.ended[code]
                );
            }
        }
    }
}

} // namespace conclave::etcd
