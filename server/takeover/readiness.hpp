/// Reports whether a running ZooKeeper can be taken over.
#pragma once

#include "server/takeover/census.hpp"
#include "server/takeover/switch_proof.hpp"

#include <string>

namespace conclave::takeover {

/// Adds what would prevent a proof at the switch, or keep clients from the new server.
void review_network(const switch_proof& view, const follower_settings& settings, findings& found);

struct readiness_report {
    std::string text;
    bool is_ready = false;
};

/// Reads one snapshot the way a follower would, and keeps nothing. Also checks the data directory,
/// if `settings` name one.
/// @throws refusal if ZooKeeper cannot be followed
[[nodiscard]] readiness_report check_readiness(const follower_settings& settings);

} // namespace conclave::takeover
