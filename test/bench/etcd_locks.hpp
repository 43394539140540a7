/// Many clients wait for one lock of etcd's service Lock.
#pragma once

#include "test/bench/options.hpp"
#include "test/bench/report.hpp"

namespace conclave::bench {

/// Lets `--nodes` calls wait for the lock `--root`, and measures how fast they pass it on, for at
/// most `--seconds`. Fails if two hold it at once. The server must have no leases.
report measure_etcd_locks(const options& asked);

} // namespace conclave::bench
