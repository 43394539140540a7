#include "server/ports/etcd/gateway.hpp"

#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/ports/etcd/gateway_exchange.hpp"
#include "server/ports/etcd/gateway_stream.hpp"
#include "server/ports/etcd/web_refusal.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <array>
#include <utility>

namespace conclave::etcd {

namespace {

constexpr std::array<bytes_view, 3> prefixes{"/v3/", "/v3beta/", "/v3alpha/"};

/// One request and one answer.
class unary_exchange final : public gateway_exchange {
public:
    unary_exchange(
        std::uint32_t stream,
        const request_head& request,
        const web_settings& settings,
        const gateway_method& method
    )
        : gateway_exchange(stream, request, settings, method) {
        if (!kv::is_open_ended(method.what)) {
            deadline().limit_by_server();
        }
    }

    void receive(bytes_view body, session_requests& into) override {
        if (needs_request()) {
            documents().append(body);
            try_begin(into);
        }
    }

    void end_request(session_requests& into) override {
        if (needs_request()) {
            documents().finish();
            try_begin(into);
        }
        if (needs_request()) {
            begin({}, into); // no document means an empty message
        }
    }

    void deliver(kv::call_output what, session_requests& /*into*/) override {
        const std::optional<kv::error> end = what.end;
        const std::uint32_t call = what.to.stream;
        if (answer_.size() == 0) {
            answer_ = std::move(what);
        } else {
            answer_.pieces.push_back(what.take_whole());
        }
        if (end) {
            on_call_ended(call);
            finish(*end, std::exchange(answer_, {}));
        }
    }

private:
    void finish(kv::error how, kv::call_output answer) {
        if (how != kv::error::none) {
            return fail(grpc_status_of(how, method().what));
        }
        const std::size_t size = answer.size();
        if (size > kv::default_answer_size_max) {
            log(log_level::warning,
                "answer to an etcd client refused size_bytes={} reason=\"the limit for JSON is {} "
                "bytes: read fewer keys at once, or use gRPC\"",
                size,
                kv::default_answer_size_max);
            return fail(grpc_status_of(kv::error::request_too_large));
        }
        count_end(kv::grpc_code::ok);
        respond(200, json_type, method().convert_answer(std::move(answer)));
    }

    [[nodiscard]] bool needs_request() const { return response() == nullptr && !has_calls(); }

    /// Begins the call as soon as its document is there, because a WebSocket has no end of the
    /// body. Whatever follows is ignored.
    void try_begin(session_requests& into) {
        if (auto request = take_request()) {
            *request ? begin(**std::move(request), into) : fail(request->error());
        }
    }

    kv::call_output answer_;
};

} // namespace

bool is_gateway_path(bytes_view path) {
    return std::ranges::any_of(prefixes, [&](bytes_view each) { return path.starts_with(each); });
}

std::unique_ptr<web_exchange> begin_gateway_exchange(
    std::uint32_t stream, const request_head& request, const web_settings& settings
) {
    const bytes_view path = request.path();
    const bytes_view path_in_version = path.substr(path.find('/', 1));
    const gateway_method* const method = find_gateway_method(path_in_version);
    if (method == nullptr) {
        return std::make_unique<web_refusal>(stream, settings, 404, "Not Found");
    }
    if (request.method != "POST") {
        return std::make_unique<web_refusal>(stream, settings, 405, "Method Not Allowed");
    }
    if (kv::is_stream(method->what) || kv::is_answer_stream(method->what)) {
        return std::make_unique<gateway_stream>(stream, request, settings, *method);
    }
    return std::make_unique<unary_exchange>(stream, request, settings, *method);
}

} // namespace conclave::etcd
