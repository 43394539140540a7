#!/usr/bin/env bash
# Deletes old snapshots and logs that ZooKeeper has left: zkCleanup.sh -n COUNT keeps the newest COUNT snapshots.
#
# Conclave's own files need no such script: the server deletes what it no longer needs.

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=server/tools/zookeeper_scripts/scripts/zkEnv.sh
. "$ZOOBINDIR/zkEnv.sh"

directories=("$(setting dataDir)")
log_directory=$(setting dataLogDir)
if [ -n "$log_directory" ]; then
    directories=("$log_directory" "${directories[@]}")
fi
exec "$files" purge "${directories[@]}" "$@"
