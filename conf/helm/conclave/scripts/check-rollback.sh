# shellcheck shell=bash
# A rollback and `helm template` skip the checks against the cluster, so this repeats the one that protects the data.
((${BEFORE:-0} > REPLICAS)) || exit 0
for ((ordinal = 0; ordinal < REPLICAS; ordinal++)); do
    until ask "$(host_of "$NAME-$ordinal")" 7000 /readyz; do
        if ((SECONDS > 45)); then # After a pod has started, the name server may deny its name for 30 s.
            echo "cannot reduce $NAME from $BEFORE to $REPLICAS replicas: the pod $NAME-$ordinal is not ready, and the newest" \
                "data may be on the other volumes. Keep $BEFORE replicas until the pod is ready (docs/kubernetes.md#scale)." \
                "If Helm now reports a pending rollback, roll back to the last revision with $BEFORE replicas." >&2
            exit 1
        fi
        sleep 2
    done
done
