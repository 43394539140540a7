# shellcheck shell=bash
# Restores BACKUP of the claim CLAIM into the volume of the first server.
data=/var/lib/conclave

refuse() {
    echo "cannot restore over existing data: $1. Nothing was changed. Remove restore.claim, or restore into a release with" \
        "another name." >&2
    exit 1
}

# Prints nothing for a pod that does not exist, and fails if that is unknown or the pod is silent.
metrics_of_pod() {
    local domain
    domain=$(namespace_domain)
    if getent ahosts "$(host_of "$1")" >/dev/null; then
        ask "$(host_of "$1")" 7000 /metrics 2>/dev/null
    else
        getent ahosts "kubernetes.default.${domain#*.}." >/dev/null
    fi
}

# Argo CD cannot tell an installation from an upgrade, and repeats this hook at each sync.
if [ -e "$data/conclave" ]; then
    [ ! -e "$data/restoring" ] || refuse "an earlier restore into the claim data-$NAME-0 was interrupted"
    [ "$(cat "$data/restored-from" 2>/dev/null)" = "$CLAIM/$BACKUP" ] || refuse "the claim data-$NAME-0 is not empty"
    echo "$NAME has been restored already; remove restore.claim"
    exit 0
fi
# Restored data could replace the newer data of the other servers.
for ordinal in {1..8}; do
    until page=$(metrics_of_pod "$NAME-$ordinal"); do
        ((SECONDS < 120)) || refuse "the pod $NAME-$ordinal may have data, because it or the name server does not answer"
        sleep 2
    done
    [[ $(metric conclave_last_applied_zxid "$page") != [1-9]* ]] || refuse "the pod $NAME-$ordinal has data"
done

if [ ! -e "/backups/$BACKUP" ]; then
    echo "cannot restore: the claim has no $BACKUP. Set restore.path to one of:" >&2
    ls /backups >&2
    exit 1
fi
echo "$CLAIM/$BACKUP" >"$data/restoring"
conclaved restore "/backups/$BACKUP" "$data"
# A snapshot file or a copied directory may bring a cluster id that the claim does not know. The next backup accepts it.
[[ $(realpath "/backups/$BACKUP") == /backups/2???????T??????Z ]] || touch "/backups/.restored-$NAME" ||
    echo "warning: cannot record the restore in the claim, so the backups of $NAME may need another backup.claim" >&2
sync -f /backups
mv "$data/restoring" "$data/restored-from"
sync -f "$data"
