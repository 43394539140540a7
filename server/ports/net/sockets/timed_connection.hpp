/// The interface by which a network thread watches over the deadline of a connection.
#pragma once

#include <chrono>

namespace conclave::net {

/// A connection of any protocol. Lives on the thread of its shard.
class timed_connection {
public:
    using time_point = std::chrono::steady_clock::time_point;

    virtual ~timed_connection() = default;

    /// Closes the connection if its deadline has passed. @return  false if it has no deadline now.
    [[nodiscard]] virtual bool on_sweep(time_point now) = 0;
};

} // namespace conclave::net
