#!/usr/bin/env bash
# Runs a command with new seeds: fresh.sh COMMAND ARGUMENT...
#
# The command gets CONCLAVE_TEST_SEED, and the first of 1,000 seeds for a simulator in the place of the argument FIRST_SEED.
# Both follow from the commit, so one commit always has one result. Set CONCLAVE_TEST_SEED to repeat those of another commit.
set -euo pipefail

commit=$(git -C "$(dirname "$0")" rev-parse HEAD 2>/dev/null || echo 0)
export CONCLAVE_TEST_SEED=${CONCLAVE_TEST_SEED:-$((16#${commit:0:7} + 2))}
echo "CONCLAVE_TEST_SEED=$CONCLAVE_TEST_SEED"
exec "${@/#FIRST_SEED/$((1000000000 + CONCLAVE_TEST_SEED * 1000))}"
