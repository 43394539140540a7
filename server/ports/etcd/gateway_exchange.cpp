#include "server/ports/etcd/gateway_exchange.hpp"

#include "server/ports/etcd/json_writer.hpp"
#include "server/ports/etcd/web_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::etcd {

namespace {

/// In base64, four characters stand for three bytes. The rest is for names and white space.
std::size_t json_size_max(const web_settings& settings) {
    return settings.message_size_max / 3 * 4 + (std::size_t{64} << 10U);
}

bytes_view token_of(const request_head& request) {
    const bytes_view metadata = request.field("grpc-metadata-token");
    return token_in(metadata.empty() ? request.field("authorization") : metadata);
}

} // namespace

gateway_exchange::gateway_exchange(
    std::uint32_t stream,
    const request_head& request,
    const web_settings& settings,
    const gateway_method& method
)
    : web_exchange(stream, settings)
    , method_(method)
    , needs_leader_(request.field("grpc-metadata-hasleader") == "true")
    , token_(token_of(request))
    , counted_(*settings.calls, method.what) {
    const bytes_view asked = request.field("grpc-timeout");
    if (asked.empty()) {
        return;
    }
    if (const auto limit = parse_timeout(asked)) {
        deadline().limit_by_client(*limit);
    } else {
        fail({kv::grpc_code::invalid_argument, fmt::format("invalid grpc-timeout: {}", asked)});
    }
}

std::optional<result<bytes, grpc_status>> gateway_exchange::take_request() {
    buffer_size_ = std::max(buffer_size_, documents_.size());
    const std::optional<bytes> json = documents_.take();
    if (documents_.size() == 0) {
        free_documents();
    }
    if (!json && documents_.size() <= json_size_max(settings())) {
        return std::nullopt;
    }
    if (!json) {
        return unexpected{too_large(documents_.size())};
    }
    result<bytes, bytes> request = method_.encode_request(*json);
    if (!request) {
        return unexpected{grpc_status{kv::grpc_code::invalid_argument, request.error()}};
    }
    if (request->size() > settings().message_size_max) {
        return unexpected{too_large(request->size())};
    }
    return *std::move(request);
}

grpc_status gateway_exchange::too_large(std::size_t size) const {
    return {
        kv::grpc_code::resource_exhausted,
        fmt::format(
            "grpc: received message larger than max ({} vs. {})", size, settings().message_size_max
        )};
}

void gateway_exchange::begin(bytes request, session_requests& into) {
    begin_call({stream(), method_.what, std::move(request), needs_leader_, token_}, into);
}

void gateway_exchange::stop(session_requests& into) {
    if (kv::is_open_ended(method_.what)) {
        end_calls(kv::error::stopped, into);
    }
}

void gateway_exchange::fail(const grpc_status& why) {
    count_end(why.code);
    bytes body = "{\"error\":";
    append_json_string(body, why.text);
    body += ",\"message\":";
    append_json_string(body, why.text);
    fmt::format_to(std::back_inserter(body), ",\"code\":{}}}", static_cast<int>(why.code));
    respond(web_status_of(why.code), json_type, std::move(body));
    free_documents();
}

void gateway_exchange::refuse(kv::error why, session_requests& into) {
    if (has_calls()) {
        end_calls(why, into);
    } else if (response() == nullptr) {
        fail(grpc_status_of(why));
    }
    free_documents();
}

/// An assignment would keep the buffer.
void gateway_exchange::free_documents() {
    static_cast<void>(std::exchange(documents_, {}));
    buffer_size_ = 0;
}

} // namespace conclave::etcd
