/// Why new clients get no session from a server that answers those which have one.
#pragma once

#include "server/ports/admin/api/health_settings.hpp"
#include "server/ports/admin/view/server_view.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::admin {

/// What opening a session depends on, read on the core thread.
struct session_conditions {
    bool leader_serves_nobody = false; ///< it leads, and leaderServes=no
    bool is_read_only = false;
    std::uint64_t connection_count = 0;
    std::string fullest_address; ///< the address with the most connections
    std::uint64_t connection_count_of_address = 0;
    std::uint64_t throttled_count = 0;         ///< connections that the throttle closed so far
    std::uint64_t handshake_refused_count = 0; ///< the same for too many TLS handshakes at once
};

[[nodiscard]] session_conditions
conditions_now(const server_view& view, const health_settings& configured, replica::instant at);

/// A word for programs and a sentence for people.
struct obstacle {
    std::string_view reason;
    std::string detail;

    friend bool operator==(const obstacle&, const obstacle&) = default;
};

/// Finds the obstacles of the moment. Refusals are only counted, so it compares the counts with
/// those of the calls before: what grew in the last minute is an obstacle.
/// Admin thread only; time is given.
class session_obstacles {
public:
    [[nodiscard]] std::vector<obstacle>
    find(const session_conditions& now, const health_settings& configured, std::int64_t now_ms);

private:
    class recent_growth {
    public:
        bool grew(std::uint64_t count, std::int64_t now_ms);

    private:
        std::uint64_t count_ = 0;
        std::int64_t grown_at_ms_ = 0;
        bool has_grown_ = false;
    };

    recent_growth throttled_;
    recent_growth handshakes_refused_;
};

} // namespace conclave::admin
