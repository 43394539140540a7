/// The request getLimits, with which a client checks a copy before it writes.
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/zookeeper/service/reads.hpp"
#include "server/core/zookeeper/service/settings.hpp"

namespace conclave::zookeeper {

/// Appends a `get_limits_response`. It lists the quota above the path and up to 1,000 quotas below
/// it, as far as the reader may read their limits.
[[nodiscard]] errc
get_limits(reading& read, bytes_view body, const settings& configured, const replica::host& host);

} // namespace conclave::zookeeper
