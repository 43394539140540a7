#!/usr/bin/env bash
# Builds the release and etcd 3.7, measures them beside ZooKeeper 3.9, and writes the tables and charts of
# docs/performance.md and of README.md. It needs Go, Maven, and root for the sections production, profile, gray_failures,
# distance and beyond_memory.
#
#   scripts/measure.sh                       all tables of the page
#   scripts/measure.sh --only sizes --print  one section, without writing files; test/bench/measure.py --help has all options
#   scripts/measure.sh --only gray_failures --rows hung_disk --systems znodes,keys    some cells of the longest section
set -euo pipefail

cd "$(dirname "${BASH_SOURCE[0]}")/.." # presets are looked up in the working directory
scripts/install-dependencies.sh build test bench go maven
cmake --preset release >/dev/null
cmake --build --preset release --target conclaved conclaved-tools conclave conclave-bench bench-{client,logins,production,recipes}
build/python/bin/python3 -B test/interop/etcd/build_etcd_programs.py
exec build/python/bin/python3 -B test/bench/measure.py "$@"
