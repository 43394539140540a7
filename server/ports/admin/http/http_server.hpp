/// The HTTP/1.1 server of the admin endpoint: listeners, connections, and the thread that they live
/// on.
#pragma once

#include "server/ports/admin/http/http_exchange.hpp"
#include "server/ports/admin/http/http_limits.hpp"
#include "server/system/tls/context.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace boost::asio {
class io_context;
} // namespace boost::asio

namespace conclave::admin {

/// Returns the keys for a new connection. Admin thread only.
using current_keys = std::function<const tls::context&()>;

/// Whether TLS is spoken at a door. Without keys it is not.
struct http_security {
    std::shared_ptr<const tls::context> keys;
    bool is_required = false; ///< false: plain HTTP is taken as well
    /// If set, it is called once with the loop of the admin thread, and its result replaces `keys`.
    std::function<current_keys(boost::asio::io_context&)> follow_files{};
};

/// Where it listens. Port 0: any that is free.
struct http_door {
    std::string host;
    std::uint16_t port{};
    http_security security{};
};

/// How many connections beyond the limit are told so; further ones are just closed.
[[nodiscard]] constexpr std::size_t turned_away_count_max(std::size_t connection_count_max) {
    return std::clamp<std::size_t>(connection_count_max / 8, 8, 32);
}

/// Everything that comes in is bounded in size and time; what is malformed, too large or too slow
/// is answered with a problem where that is possible, and costs its sender the connection.
///
/// Owns the admin thread: the service is called there and nowhere else.
class http_server {
public:
    /// Opens the listening sockets. The service must outlive this.
    /// @throws std::runtime_error with a sentence for the operator
    http_server(std::vector<http_door> doors, http_limits limits, http_service& service);

    /// As `stop`.
    ~http_server();
    http_server(const http_server&) = delete;
    http_server& operator=(const http_server&) = delete;

    void start();

    /// Accepts nobody, lets responses that are under way leave for a bounded time, then ends the
    /// thread. May be called again.
    void stop();

    /// Calls `what` on the admin thread, soon. Any thread; no effect after `stop`.
    void post(std::function<void()> what);

    /// Calls `what` on the admin thread after that time, unless it stops before.
    void call_after(std::chrono::milliseconds delay, std::function<void()> what);

    /// Of each door, in order. Any thread.
    [[nodiscard]] const std::vector<std::uint16_t>& ports() const;

private:
    class parts;
    std::unique_ptr<parts> parts_;
};

} // namespace conclave::admin
