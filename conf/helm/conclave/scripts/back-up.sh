# shellcheck shell=bash
# Takes a backup into a new directory of /backups, and keeps the newest KEEP of the same cluster. Only a verified one gets
# its name.
cd /backups || exit

# Prints the cluster id of a backup, or nothing if its manifest is missing or damaged.
cluster_of() {
    sed -n 's/.*"cluster": *"\([0-9a-f]*\)".*/\1/p' "$1/backup.json" 2>/dev/null || true
}

zxid_of() {
    sed -n 's/.*"zxid": *"\(0x[0-9a-f]*\)".*/\1/p' "$1/backup.json" | tail -n 1
}

# A restored copy has the cluster id of the original, so only the name tells these two apart.
[ -s .release ] || echo "$NAME" >.release
if [ "$(<.release)" != "$NAME" ]; then
    echo "cannot back up $NAME: the claim has the backups of $(<.release), which would be deleted. Choose another backup.claim." >&2
    exit 1
fi

# A server without a leader may lack writes, so it is asked last. After the loss of a majority it is the only source.
while :; do
    ready=() others=()
    for ((ordinal = 0; ordinal < REPLICAS; ordinal++)); do
        address=$SCHEME$NAME-$ordinal.$DOMAIN:2180
        if ask "$(host_of "$NAME-$ordinal")" 7000 /readyz >/dev/null; then ready+=("$address"); else others+=("$address"); fi
    done
    ((${#ready[@]} == 0 && SECONDS < 45)) || break # the servers may just be starting
    sleep 2
done
addresses=$(printf '%s,' "${ready[@]}" "${others[@]}")

find . -maxdepth 1 -name '.unfinished-*' -mmin +360 -exec rm -rf {} +
unfinished=.unfinished-$HOSTNAME
trap 'rm -rf "$unfinished"' EXIT
taken=$(date -u +%Y%m%dT%H%M%SZ)
conclaved backup --admin "${addresses%,}" --token-file /run/conclave/admin/token ${SCHEME:+--ca /run/conclave/servers/ca.crt} \
    "$unfinished"
conclaved backup --verify "$unfinished"

# A release that has lost its volumes keeps its name, but starts empty under a new cluster id.
cluster=$(cluster_of "$unfinished")
own=() foreign=()
for each in 2???????T??????Z; do
    case $(cluster_of "$each") in
    "") [ ! -e "$each" ] || echo "warning: $each has no readable cluster id, so it is never deleted" >&2 ;;
    "$cluster") own+=("$each") ;;
    *) foreign+=("$each") ;;
    esac
done
if ((${#foreign[@]} > 0)); then
    if ((${#own[@]} == 0)) && [ ! -e ".restored-$NAME" ]; then
        echo "cannot back up $NAME: its cluster id is $cluster, but the claim has the backups of cluster" \
            "$(cluster_of "${foreign[-1]}"). No backup was changed. If the servers have lost their data, restore ${foreign[-1]}" \
            "(docs/kubernetes.md#restore). To back up the new cluster instead, set backup.claim to another claim." >&2
        exit 1
    fi
    echo "warning: these backups belong to other clusters, so they are never deleted: ${foreign[*]}" >&2
fi

# A server that was cut off can be behind the last backup, whose writes may have no other copy.
if ((${#ready[@]} == 0 && ${#own[@]} > 0)) && [[ $(zxid_of "$unfinished") -lt $(zxid_of "${own[-1]}") ]]; then
    echo "cannot back up $NAME: no server is ready, and the one that answered has older data than the backup ${own[-1]}." \
        "No backup was changed. If the other servers have lost their data, restore that backup (docs/kubernetes.md#restore)." >&2
    exit 1
fi

chmod -R g+rX "$unfinished" # for an uploader that runs as another user
mv -T "$unfinished" "$taken"
# A tool that has copied the claim may have turned the link into a directory.
[ -L latest ] || [ ! -e latest ] || mv -T latest "latest-before-$taken"
ln -sfn "$taken" latest
rm -f ".restored-$NAME"
sync -f .
printf '%s\n' "${own[@]}" | sort -r | tail -n "+$KEEP" | xargs -r rm -rf
echo "the backup is in $taken"
