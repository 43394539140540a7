/// One HTTP/2 connection with a server of etcd's API.
#pragma once

#include "test/bench/descriptor.hpp"
#include "test/bench/endpoint.hpp"
#include "test/bench/tls_filter.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <nghttp2/nghttp2.h>
#include <optional>
#include <string>
#include <vector>

namespace conclave::bench {

/// gRPC calls, several at a time, one stream each. `flush` and `receive` do not wait. Flow control,
/// header compression and pings are nghttp2's. Whatever goes wrong throws `connection_failure`, a
/// call that the server refuses throws `failure`.
class etcd_channel {
public:
    struct listener {
        std::function<void(std::size_t slot, bytes_view message)> on_message;
        std::function<void(std::size_t slot)> on_end; ///< the call has succeeded
        /// Without it, a call that fails throws.
        std::function<void(std::size_t slot, std::string_view reason)> on_refusal{};
    };

    /// Calls of the listener must not throw.
    etcd_channel(const endpoint& member, std::size_t slots, listener told);
    etcd_channel(const etcd_channel&) = delete;
    etcd_channel& operator=(const etcd_channel&) = delete;

    /// Later calls have this login token, unless it is empty.
    void set_token(std::string token) { token_ = std::move(token); }

    /// Begins a call with one request. `slot` is free again after `on_end`.
    void begin(std::size_t slot, bytes_view path, bytes_view request);

    /// Begins a call with any number of requests, which `send` adds.
    void open(std::size_t slot, bytes_view path);
    void send(std::size_t slot, bytes_view request);

    /// @return whether nothing is left to send.
    bool flush();

    /// Reads what is there and reports replies.
    void receive();

    /// Sends and receives until `is_done`. Throws if the server is silent for too long.
    void run_until(function_ref<bool()> is_done);

    [[nodiscard]] int fd() const { return socket_.get(); }

private:
    struct call {
        std::int32_t stream = 0;
        std::string request; ///< length-prefixed messages
        std::size_t sent = 0;
        bool stays_open = false;
        std::string answer; ///< that is not a whole message yet
        bool has_succeeded = false;
    };

    struct session_deleter {
        void operator()(nghttp2_session* which) const { nghttp2_session_del(which); }
    };

    void start_session();
    void submit(call& made, bytes_view path);
    void read_messages(call& made);
    [[noreturn]] void fail(std::string_view what) const;

    static ssize_t read_request(
        nghttp2_session*,
        std::int32_t stream,
        std::uint8_t* into,
        std::size_t size,
        std::uint32_t* flags,
        nghttp2_data_source* source,
        void* self
    );
    static int on_header(
        nghttp2_session* session,
        const nghttp2_frame* frame,
        const std::uint8_t* name,
        std::size_t name_size,
        const std::uint8_t* value,
        std::size_t value_size,
        std::uint8_t flags,
        void* self
    );
    static int on_data(
        nghttp2_session* session,
        std::uint8_t flags,
        std::int32_t stream,
        const std::uint8_t* data,
        std::size_t size,
        void* self
    );
    static int
    on_close(nghttp2_session* session, std::int32_t stream, std::uint32_t code, void* self);

    std::string name_;
    std::string token_;
    descriptor socket_;
    std::optional<tls_filter> tls_;
    std::vector<call> calls_;
    listener told_;
    std::string refusal_; ///< the text of a call that failed
    std::unique_ptr<nghttp2_session, session_deleter> session_;
    std::string outgoing_;
    std::vector<std::uint8_t> scratch_;
};

} // namespace conclave::bench
