#!/usr/bin/env bash
# Runs a command with new seeds: fresh.sh COMMAND ARGUMENT...
#
# The command gets a random CONCLAVE_TEST_SEED, and the first of 1,000 seeds for a simulator in the place of the argument
# FIRST_SEED. To repeat a run, set CONCLAVE_TEST_SEED to the value that it has printed.
set -euo pipefail

export CONCLAVE_TEST_SEED=${CONCLAVE_TEST_SEED:-$((SRANDOM % 2 ** 28 + 2))}
echo "CONCLAVE_TEST_SEED=$CONCLAVE_TEST_SEED"
exec "${@/#FIRST_SEED/$((1000000000 + CONCLAVE_TEST_SEED * 1000))}"
