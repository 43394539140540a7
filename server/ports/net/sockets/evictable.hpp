/// The interface by which a common budget takes back what a connection holds.
#pragma once

#include <string_view>

namespace conclave::net {

/// A connection of any protocol, or a TLS handshake.
class evictable {
public:
    virtual ~evictable() = default;

    /// Must close the connection soon, on its own thread. Called on any thread while the budget is
    /// locked, so it may only post. `reason` is for the log, and lives as long as the program.
    virtual void evict(std::string_view reason) = 0;
};

} // namespace conclave::net
