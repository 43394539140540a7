/// Streams through the JSON gateway.
#pragma once

#include "server/ports/etcd/gateway_exchange.hpp"

namespace conclave::etcd {

/// Any number of requests and answers: one JSON document after another in both directions.
///
/// The calls differ in what the end of the requests means: keep-alives are over with the last
/// answer, a watch lasts until its client leaves. The other streams take one request only.
class gateway_stream final : public gateway_exchange {
public:
    gateway_stream(
        std::uint32_t stream,
        const request_head& request,
        const web_settings& settings,
        const gateway_method& method
    )
        : gateway_exchange(stream, request, settings, method) {}

    void receive(bytes_view body, session_requests& into) override;
    void end_request(session_requests& into) override;
    void deliver(kv::call_output what, session_requests& into) override;

    [[nodiscard]] std::size_t held_size() const override {
        return gateway_exchange::held_size() + renewal_count() * renewal_size;
    }

    [[nodiscard]] bool wants_body() const override {
        return gateway_exchange::wants_body() && renewal_count() < unanswered_count_max;
    }

    /// White space after a document, such as a line end, begins no message.
    [[nodiscard]] bool awaits_rest_of_message() const override {
        constexpr std::size_t ignored_size_max = 1024;
        return takes_input() && wants_body() && documents().size() > ignored_size_max;
    }

private:
    [[nodiscard]] bool is_keep_alive() const {
        return method().what == kv::method::lease_keep_alive;
    }

    [[nodiscard]] std::size_t renewal_count() const {
        return is_keep_alive() && has_calls() ? unanswered_count_ : 0;
    }

    [[nodiscard]] bool takes_input() const { return !has_ended() && !has_input_ended_; }

    void send_messages(session_requests& into);
    void reject(const grpc_status& why, session_requests& into);
    void begin_once(session_requests& into);
    void end_input(session_requests& into);
    void end_if_answered(session_requests& into);

    void append_message(kv::call_output what);
    void begin_response_once(kv::grpc_code code);
    void end_response();
    void end_with(kv::error why);

    std::size_t unanswered_count_ = 0; ///< keep-alives that wait for their answer
    bool has_input_ended_ = false;
};

} // namespace conclave::etcd
