/// From the address of a server to an open connection.
#pragma once

#include "client/src/stream.hpp"

#include <functional>
#include <random>

namespace conclave::client {

/// One attempt: looks the name up, tries its addresses, and does the TLS handshake. Has no time
/// limit; `cancel` ends it. Lives until it has called back or was cancelled.
class dialer : public std::enable_shared_from_this<dialer> {
public:
    using callback = std::function<void(error_code, std::unique_ptr<stream>)>;

    dialer(const asio::any_io_executor& executor, settings chosen, server_address server)
        : chosen_(std::move(chosen))
        , server_(std::move(server))
        , resolver_(executor)
        , socket_(executor) {}

    /// `done` is called once, unless the attempt is cancelled before.
    void start(callback done, bool shuffles_addresses = true);
    void cancel();

    /// Returns what the name has resolved to.
    [[nodiscard]] const std::vector<tcp::endpoint>& addresses() const { return endpoints_; }

    /// True once a program has accepted the connection, even if the handshake fails then.
    [[nodiscard]] bool has_connected() const { return has_connected_; }

    /// True if both ends of that connection have the same address.
    [[nodiscard]] bool is_this_machine() const { return is_this_machine_; }

private:
    void connect();
    void open();
    void finish(error_code failed);

    settings chosen_;
    server_address server_;
    tcp::resolver resolver_;
    std::vector<tcp::endpoint> endpoints_;
    tcp::socket socket_;
    std::unique_ptr<stream> stream_;
    callback done_;
    bool shuffles_addresses_ = true;
    bool has_connected_ = false;
    bool is_this_machine_ = false;
};

} // namespace conclave::client
