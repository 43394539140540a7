/// The addresses that a peer's name has last resolved to.
#pragma once

#include "server/ports/net/sockets/asio.hpp"

#include <chrono>
#include <optional>
#include <vector>

namespace conclave::net {

/// The addresses outlast failed look-ups, so that servers reconnect during a DNS outage. Even "no
/// such name" does not remove them at once, because a name server that has lost its zone gives that
/// answer too. They expire when the name is gone and the peer stays unreachable, since they may
/// then be assigned to another machine.
class address_cache {
public:
    using time_point = std::chrono::steady_clock::time_point;

    static constexpr std::chrono::seconds grace_period{60};

    void on_lookup(const error_code& failed, std::vector<tcp::endpoint> found, time_point now);

    /// The peer has been reachable until now, which restarts the grace period.
    void confirm() { unknown_since_.reset(); }

    [[nodiscard]] const std::vector<tcp::endpoint>& addresses() const { return addresses_; }

private:
    std::vector<tcp::endpoint> addresses_;
    std::optional<time_point> unknown_since_;
};

} // namespace conclave::net
