/// Hands the output of one batch of the core to the connections of one network thread.
#pragma once

#include "server/ports/net/sockets/send_ring.hpp"
#include "server/ports/net/zookeeper/client_service.hpp"

#include <vector>

namespace conclave::net {

/// Sends the frames for all plain connections with one system call if it has an io_uring. The
/// connections send the rest themselves. It lives on the thread of its connections.
class delivery_writer {
public:
    explicit delivery_writer(bool wants_io_uring) : ring_(wants_io_uring) {}

    /// Carries out all deliveries, in their order for each connection, and empties the vector.
    /// Precondition: no frames follow a `close` for the same connection.
    void apply(std::vector<delivery>& batch);

    [[nodiscard]] bool uses_io_uring() const { return ring_.is_available(); }

private:
    void send_together();

    send_ring ring_;

    // These two correspond by index, and are kept for their memory.
    std::vector<client_connection*> senders_;
    std::vector<send_ring::message> messages_;
};

} // namespace conclave::net
