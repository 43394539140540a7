/// One request over HTTP/2 and its answer.
#pragma once

#include "server/etcd/grpc.hpp"
#include "server/etcd/web_exchange.hpp"

#include <chrono>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>

namespace conclave::etcd {

/// A stream, as `h2_session` sees it. It exists from the first header field until both sides have
/// ended the stream, or one has reset it.
struct h2_stream {
    using time_point = std::chrono::steady_clock::time_point;

    /// The use of the body of the request.
    enum class role : std::uint8_t {
        undecided, ///< the head is not complete
        unary,     ///< one message, which begins a call
        streaming, ///< any number of messages for a call that has begun
        health,    ///< one message, which is answered here
        web,       ///< not gRPC's
        ignored,   ///< of no interest any more
    };

    std::uint32_t id{};
    std::list<h2_stream>::iterator place{}; ///< in the session's list

    // The request.
    role is = role::undecided;
    std::optional<kv::method> what;
    bool needs_leader = false;
    bytes token;
    bool has_ended = false; ///< nothing more of it will come
    bytes encoding;         ///< of the messages; empty: they are not compressed
    time_point deadline = time_point::max();
    message_reader input;
    std::size_t held_size = 0;   ///< bytes of it in memory that the replica has not begun with
    std::size_t unread_size = 0; ///< bytes of it for which the client has got no new window

    // The call.
    bool is_open = false; ///< the replica has it and has not ended it
    std::optional<counted_call> counted;
    std::uint32_t unanswered = 0; ///< messages, of a stream that gets an answer to each

    // The answer.
    message_queue output;
    std::optional<grpc_status> end;
    bool has_begun = false; ///< its head is on the way

    // For `role::web`, and for paths that are no call.
    bytes verb;
    std::unique_ptr<web_request> head;
    std::unique_ptr<web_exchange> exchange;

    [[nodiscard]] bool is_paced() const { return what && kv::is_paced(*what); }

    /// Bytes of the answer's body that can be sent now.
    [[nodiscard]] std::size_t sendable_size() const {
        return exchange == nullptr ? output.size() : exchange->body().size();
    }

    /// The answer has no more than what can be sent now.
    [[nodiscard]] bool is_complete() const {
        return exchange == nullptr ? end.has_value() : exchange->is_complete();
    }
};

} // namespace conclave::etcd
