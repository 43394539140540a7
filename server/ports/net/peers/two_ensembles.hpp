/// Explains to the operator that two servers hold different data.
#pragma once

#include "server/ports/net/peers/peer_message.hpp"

#include <string>

namespace conclave::net {

/// Says which ensemble began first, and what to do. Both servers log the same text, so it fits into
/// a refusal. It does not choose a side: the later ensemble may hold a restore.
[[nodiscard]] std::string describe_two_ensembles(const peer_hello& own, const peer_hello& other);

} // namespace conclave::net
