/// An etcd client without a socket: nghttp2's client side, and a session of the server beside it.
#pragma once

#include "server/ports/etcd/h2_session.hpp"

#include <map>
#include <memory>
#include <nghttp2/nghttp2.h>
#include <string>
#include <utility>
#include <vector>

namespace conclave::test {

inline const std::string put = "/etcdserverpb.KV/Put";
inline const std::string watch = "/etcdserverpb.Watch/Watch";

/// A message as gRPC frames it.
inline bytes as_message(bytes_view message) {
    bytes made(1, '\0');
    for (int shift = 24; shift >= 0; shift -= 8) {
        made += static_cast<char>(message.size() >> static_cast<unsigned>(shift));
    }
    return made + bytes{message};
}

class h2_client {
public:
    using fields = std::vector<std::pair<std::string, std::string>>;

    struct answer {
        std::map<std::string, std::string> head; ///< of the answer, and how it ended
        bytes body;
        bool is_closed = false;
        std::uint32_t code = 0; ///< why: NGHTTP2_NO_ERROR, ...
    };

    explicit h2_client(std::uint32_t window_size = 1U << 30U);

    /// Begins a request; `body` is all of it if `is_whole`.
    std::uint32_t request(const fields& head, bytes body, bool is_whole = true);

    /// A gRPC call.
    std::uint32_t
    call(const std::string& path, bytes body, const fields& more = {}, bool is_whole = true);

    /// Sends more of the body of a request.
    void send(std::uint32_t stream, bytes_view body, bool is_last = false);

    void reset(std::uint32_t stream);
    void ping();

    [[nodiscard]] const answer& answer_to(std::uint32_t stream) { return answers_[stream]; }

    /// Opens the window of a stream as if so much had been read.
    void open_window(std::uint32_t stream, std::int32_t size);

    [[nodiscard]] bytes take_output();
    void receive(bytes_view data);

    [[nodiscard]] bool is_told_to_leave() const { return goaway_.has_value(); }

    /// The text that came with it.
    [[nodiscard]] const std::optional<bytes>& goaway() const { return goaway_; }

private:
    struct body_state {
        bytes rest;
        bool is_whole = false;
    };

    struct deleter {
        void operator()(nghttp2_session* which) const { nghttp2_session_del(which); }
    };

    std::unique_ptr<nghttp2_session, deleter> native_;
    std::map<std::uint32_t, body_state> bodies_;
    std::map<std::uint32_t, answer> answers_;
    std::optional<bytes> goaway_;
};

/// Client and server, with what the server asks of the replica.
class h2_pair {
public:
    explicit h2_pair(etcd::h2_settings configured = {}, std::uint32_t window_size = 1U << 30U)
        : settings(std::move(configured)), client(window_size) {}

    /// Moves bytes in both directions until there are none.
    void run();

    /// Answers a call, ends it if `how` says so, and runs.
    void
    answer(std::uint32_t stream, bytes message, std::optional<kv::error> how = kv::error::none);

    etcd::h2_settings settings;
    etcd::session::time_point now{std::chrono::hours{1}};
    h2_client client;
    etcd::h2_session server{settings};
    etcd::session_requests asked; ///< all that was asked so far
};

} // namespace conclave::test
