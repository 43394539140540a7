#!/usr/bin/env bash
# The shell of ZooKeeper: `conclave --zkcli`, with the arguments and the output of ZooKeeper's zkCli.sh.
#
# TLS settings in CLIENT_JVMFLAGS apply (-Dzookeeper.client.secure=true -Dzookeeper.ssl...). Key stores must be PEM files.
# So do those for SASL (-Djava.security.auth.login.config=FILE -Dzookeeper.sasl...).

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=server/tools/zookeeper_scripts/scripts/zkEnv.sh
. "$ZOOBINDIR/zkEnv.sh"

if [ -n "$(client_properties)" ]; then
    exec "$shell" --zkcli --client-configuration <(client_properties) "$@"
fi
exec "$shell" --zkcli "$@"
