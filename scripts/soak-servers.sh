#!/usr/bin/env bash
# Runs three servers under the Kubernetes and ZooKeeper workloads with faults, and checks that their memory, descriptors,
# disk usage and p99 latency stay level. test/bench/soak.py describes the method.
#
#   scripts/soak-servers.sh                 two hours
#   scripts/soak-servers.sh --minutes 480   test/bench/soak.py --help has all options
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/.." # presets are looked up in the working directory
scripts/install-dependencies.sh build test
cmake --preset release >/dev/null
cmake --build --preset release --target conclaved conclaved-tools conclave conclave-bench bench-production
exec build/python/bin/python3 -B test/bench/soak.py "$@"
