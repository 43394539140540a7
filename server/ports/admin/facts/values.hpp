/// How ZooKeeper prints numbers, times and addresses.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"

#include <conclave/text.hpp>
#include <conclave/types.hpp>

namespace conclave::admin {

/// At most four decimals, at least one: "0.0", "1.4839".
[[nodiscard]] bytes decimal(double number);

/// "Sat Nov 21 07:06:26 UTC 2026"
[[nodiscard]] bytes date(std::int64_t wall_ms);

using text::hex;
using text::parse_zxid;

/// "/10.0.0.1:5000", "/[::1]:5000"
[[nodiscard]] bytes address(const zookeeper::peer_address& peer);

} // namespace conclave::admin
