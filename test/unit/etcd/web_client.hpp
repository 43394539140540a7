/// One plain HTTP request to etcd's port, with the replica's part played by the test.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"
#include "server/ports/etcd/web_exchange.hpp"

#include <fmt/format.h>

#include <utility>

namespace conclave::etcd {

class web_client {
public:
    static constexpr std::uint32_t stream = 7;

    /// Sends the head of a request.
    web_client(bytes method, bytes target, name_values fields = {})
        : exchange(begin_exchange(
              stream,
              {std::move(method), std::move(target), std::move(fields)},
              client_link::ordinary,
              settings,
              asked
          )) {}

    /// Sends a whole request.
    web_client(bytes method, bytes target, name_values fields, bytes_view body)
        : web_client(std::move(method), std::move(target), std::move(fields)) {
        exchange->receive(body, asked);
        exchange->end_request(asked);
    }

    web_client(const web_client&) = delete;
    web_client& operator=(const web_client&) = delete;

    /// An answer of the replica that ends the call.
    template <class Message>
    void answer(const Message& message) {
        exchange->deliver({{1, stream}, kv::encode(message), nullptr, kv::error::none}, asked);
    }

    /// An answer on a stream, which continues.
    template <class Message>
    void answer_on_stream(const Message& message) {
        exchange->deliver({{1, stream}, kv::encode(message), nullptr, std::nullopt}, asked);
    }

    void end_call(kv::error how, std::uint32_t which = stream) {
        exchange->deliver({{1, which}, {}, nullptr, how}, asked);
    }

    /// Status and body of what was not sent before: "200 {}", and "..." if more will come.
    [[nodiscard]] bytes response() {
        if (exchange->response() == nullptr) {
            return "none";
        }
        bytes text = fmt::format(
            "{} {}{}",
            exchange->response()->status,
            exchange->body(),
            exchange->is_complete() ? "" : "..."
        );
        exchange->on_body_sent(exchange->body().size());
        return text;
    }

    web_settings settings{.version = "3.7.4"};
    session_requests asked;
    std::unique_ptr<web_exchange> exchange;
};

} // namespace conclave::etcd
