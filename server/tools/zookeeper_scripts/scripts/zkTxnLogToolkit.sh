#!/usr/bin/env bash
# Prints a transaction log of ZooKeeper, repairs its checksums or copies its beginning: zkTxnLogToolkit.sh --help

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=server/tools/zookeeper_scripts/scripts/zkEnv.sh
. "$ZOOBINDIR/zkEnv.sh"

exec "$files" log "$@"
