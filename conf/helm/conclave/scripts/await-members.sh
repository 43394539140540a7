# shellcheck shell=bash
# Ends once Kubernetes may stop all pods but the first REPLICAS. The servers change the members by themselves.

# Prints the pods that stand against it. If a pod that stays serves with the new members, only serving pods count: a server
# that was removed while it was down never learns of its removal.
obstacles() {
    local ordinal host page declared is_in_force=false all=() serving=() domain
    domain=$(namespace_domain)
    getent ahosts "kubernetes.default.${domain#*.}." >/dev/null || echo "the name server does not answer"
    for ordinal in {0..8}; do
        host=$(host_of "$NAME-$ordinal")
        getent ahosts "$host" >/dev/null || continue
        page=$(ask "$host" 7000 /metrics) || page=
        declared=$(metric conclave_declared_voters "$page")
        if ((declared > 0 && declared <= REPLICAS && $(metric conclave_undeclared_voters "$page") == 0)); then
            ((ordinal >= REPLICAS || $(metric conclave_serving "$page") != 1)) || is_in_force=true
        elif ((declared > 0 || ordinal >= REPLICAS)); then
            all+=("$NAME-$ordinal: $(describe "$host" "$declared")")
            (($(metric conclave_serving "$page") != 1)) || serving+=("${all[-1]}")
        fi
    done
    if $is_in_force; then all=("${serving[@]}"); fi
    printf '%s\n' "${all[@]}"
}

describe() {
    if (($2 <= 0)); then
        echo "does not answer on port 7000"
    elif (($2 > REPLICAS)); then
        echo "has not received the new list; the kubelet takes up to 90 seconds"
    else
        { ask "$1" 7000 /readyz || true; } | awk 'match($0, /declared [0-9][^")]*/) && !seen++ { print substr($0, RSTART, RLENGTH) }'
    fi
}

shown=
while found=$(obstacles) && [ -n "$found" ]; do
    [ "$found" = "$shown" ] || printf 'after %d s:\n%s\n' "$SECONDS" "$found"
    shown=$found
    if ((SECONDS > 240)); then
        echo "cannot change $NAME to $REPLICAS replicas: other servers may still vote, so no pod was stopped. The new list" \
            "stays declared. Remove the cause above and upgrade again, or upgrade with the earlier number of replicas." >&2
        exit 1
    fi
    sleep 2
done
echo "the servers need no more than $REPLICAS pods"
