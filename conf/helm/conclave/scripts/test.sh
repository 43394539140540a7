# shellcheck shell=bash
# Checks that the voters are the pods, and that the Service answers.
fail() {
    echo "$*" >&2
    exit 1
}

for pod in $PODS; do
    until answer=$(ask "$(host_of "$pod")" 7000 /readyz); do
        [ -z "$answer" ] || fail "$pod is not ready: $answer"
        # Name servers keep the address of a replaced pod for half a minute.
        ((SECONDS < 60)) || fail "$pod does not answer on port 7000"
        sleep 1
    done
    page=$(ask "$(host_of "$pod")" 7000 /metrics)
    voters=$(metric conclave_voters "$page")
    ((voters == REPLICAS && $(metric conclave_undeclared_voters "$page") == 0)) ||
        fail "$pod knows $voters voters, but there are $REPLICAS replicas: $answer"
    echo "$pod is ready, and knows $voters voters"
done
for port in $PORTS; do
    nc -z -w 5 "$NAME" "$port" || fail "the Service $NAME does not answer on port $port"
done
# Both need a majority, and change nothing. The test has no credentials for a port with TLS or SASL.
[ "$ASKS_ZOOKEEPER" = false ] || conclave -s "$NAME:2181" sync /
[ "$ASKS_ETCD" = false ] || ask "$NAME" 2379 /health
