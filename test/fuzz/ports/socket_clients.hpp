/// The connections on which a fuzz target sends its input.
#pragma once

#include "test/fuzz/ports/memory_server.hpp"
#include "test/unit/net/posix_client.hpp"

#include <deque>

namespace conclave::fuzz {

/// Connections are reset when this is destroyed, so that they leave no ports in TIME_WAIT.
class socket_clients {
public:
    struct client {
        explicit client(std::uint16_t port);

        test::posix_client socket;
        bytes received;
        bool is_closed = false; ///< by the server
    };

    socket_clients(memory_server& server, std::uint16_t port) : server_(server), port_(port) {}

    /// Sends what the script in `input` says, and reads the answers as they come.
    void play(bytes_view input);

    /// Ends the output of all connections, and waits until the server has closed them.
    void await_end();

    /// Sends a request on a new connection. @return all that comes until the server closes it
    [[nodiscard]] bytes ask(bytes_view request);

    [[nodiscard]] const std::deque<client>& all() const { return clients_; }

    /// Bytes that were sent and received.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    void send(client& from, bytes_view data);
    bool receive(client& to);
    bool exchange();
    void await_close(client& of);

    memory_server& server_;
    std::uint16_t port_;
    std::deque<client> clients_;
    std::size_t size_ = 0;
};

/// Fails unless each response has a known status, and valid JSON if it says so. Checks up to the
/// first response that has no Content-Length.
void check_http_responses(bytes_view received);

} // namespace conclave::fuzz
