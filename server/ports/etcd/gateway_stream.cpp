#include "server/ports/etcd/gateway_stream.hpp"

#include "server/ports/etcd/json_writer.hpp"
#include "server/ports/etcd/web_status.hpp"

#include <fmt/format.h>

#include <iterator>

namespace conclave::etcd {

// ---- requests ----

void gateway_stream::receive(bytes_view body, session_requests& into) {
    if (takes_input()) {
        documents().append(body);
        send_messages(into);
    }
}

void gateway_stream::end_request(session_requests& into) {
    if (takes_input()) {
        documents().finish();
        send_messages(into);
    }
    if (takes_input()) {
        end_input(into);
    }
}

void gateway_stream::send_messages(session_requests& into) {
    while (auto request = take_request()) {
        if (!*request) {
            return reject(request->error(), into);
        }
        if (kv::is_answer_stream(method().what)) {
            has_input_ended_ = true;
            return begin(**std::move(request), into);
        }
        begin_once(into);
        ++unanswered_count_;
        into.messages.push_back({stream(), **std::move(request)});
    }
}

/// As in etcd, an unreadable request is an error only where it is the first; later it ends the
/// requests.
void gateway_stream::reject(const grpc_status& why, session_requests& into) {
    if (has_calls()) {
        return end_input(into);
    }
    fail({kv::grpc_code::unknown, why.text});
}

void gateway_stream::begin_once(session_requests& into) {
    if (!has_calls()) {
        begin({}, into);
    }
}

void gateway_stream::end_input(session_requests& into) {
    has_input_ended_ = true;
    if (!is_keep_alive()) {
        begin_once(into);
    }
    end_if_answered(into);
}

void gateway_stream::end_if_answered(session_requests& into) {
    if (is_keep_alive() && has_input_ended_ && unanswered_count_ == 0) {
        abandon(into);
        end_response();
    }
}

// ---- answers ----

void gateway_stream::deliver(kv::call_output what, session_requests& into) {
    const std::optional<kv::error> end = what.end;
    const std::uint32_t call = what.to.stream;
    if (!what.message.empty() || what.shared != nullptr) {
        append_message(std::move(what));
    }
    if (!end) {
        return end_if_answered(into);
    }
    on_call_ended(call);
    *end == kv::error::none ? end_response() : end_with(*end);
}

void gateway_stream::append_message(kv::call_output what) {
    const std::size_t size = what.size();
    begin_response_once(kv::grpc_code::ok);
    append_body("{\"result\":");
    append_body(method().convert_answer(std::move(what)));
    append_body("}\n", kv::is_paced(method().what) ? size : 0);
    unanswered_count_ -= unanswered_count_ == 0 ? 0 : 1;
}

void gateway_stream::begin_response_once(kv::grpc_code code) {
    if (response() == nullptr) {
        begin_response(web_status_of(code), json_type);
    }
}

void gateway_stream::end_response() {
    count_end(kv::grpc_code::ok);
    begin_response_once(kv::grpc_code::ok);
    complete_response();
}

void gateway_stream::end_with(kv::error why) {
    const kv::status status = kv::status_of(why, method().what);
    const unsigned web_status = web_status_of(status.code);
    count_end(status.code);
    begin_response_once(status.code);
    bytes line = fmt::format(
        R"({{"error":{{"grpc_code":{},"http_code":{},"message":)",
        static_cast<int>(status.code),
        web_status
    );
    append_json_string(line, status.text);
    fmt::format_to(
        std::back_inserter(line), R"(,"http_status":"{}"}}}})", reason_phrase(web_status)
    );
    append_body(line);
    complete_response();
}

} // namespace conclave::etcd
