# shellcheck shell=bash
# Gives the volume to this pod, unless it has the data of another one.
set -euo pipefail
cd "$DATA"
id=$((${POD##*-} + FIRST_ID))

refuse() {
    echo "cannot start $POD: the claim data-$POD has the data of $1. Nothing was changed. Give the pod its own" \
        "volume or an empty one; to move data between releases, restore a backup (docs/kubernetes.md)." >&2
    exit 1
}

if [ -e conclave ] && [ -s release ]; then
    # Names without a domain stay valid in another namespace, and may get a domain later.
    owner=$(<release)
    [[ $SERVERS. == "$owner".* || $owner == "$SERVERS".* ]] || refuse "another release, whose Service is $owner"
fi
if [ -e conclave ] && [ -s myid ]; then
    [ "$(<myid)" = "$id" ] || refuse "server $(<myid), and this is server $id"
fi
# kubectl apply starts the pods together with the restore. The other servers cannot bootstrap without the first one.
if [[ -n ${AWAITS_RESTORE:-} && $id == 1 && (! -e conclave || -e restoring) ]]; then
    echo "cannot start $POD yet: restore.claim is set, and the claim data-$POD has no finished restore. See the log of the" \
        "restore Job. If the other servers have the data, remove restore.claim and delete this pod." >&2
    exit 1
fi
# A full volume must not keep the server from starting.
[ "$(cat myid 2>/dev/null)" = "$id" ] || echo "$id" >myid
[ "$(cat release 2>/dev/null)" = "$SERVERS" ] || echo "$SERVERS" >release || true

[ -e /run/conclave/admin/token ] || exit 0
rm -f /tmp/admin-token
if [[ $(conclave --help) == *CONCLAVE_TOKEN_FILE* ]]; then
    # The server must follow the Secret, because each run of helm template generates another token.
    ln -s /run/conclave/admin/token /tmp/admin-token
else
    # Before 0.5.0, the shell in the pod finds only a token that belongs to the server's user.
    (umask 077 && cat /run/conclave/admin/token >/tmp/admin-token)
fi
