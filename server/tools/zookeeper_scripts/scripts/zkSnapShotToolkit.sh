#!/usr/bin/env bash
# Prints the nodes and sessions of a snapshot of ZooKeeper: zkSnapShotToolkit.sh [-d|-json] FILE

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=server/tools/zookeeper_scripts/scripts/zkEnv.sh
. "$ZOOBINDIR/zkEnv.sh"

exec "$files" snapshot "$@"
