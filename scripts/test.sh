#!/usr/bin/env bash
# Installs what is missing, builds, and runs the quick tier of the tests. --help names the other tiers.
set -euo pipefail

scripts=$(dirname "${BASH_SOURCE[0]}")
export CONCLAVE_BEGAN=$EPOCHSECONDS
"$scripts/install-dependencies.sh" build quick # with Python
PATH=${XDG_CACHE_HOME:-$HOME/.cache}/conclave/go-toolchain/bin:/usr/local/go/bin:$PATH # before Debian's Go
exec /usr/bin/python3 -B -u "$scripts/run_tests.py" "$@"
