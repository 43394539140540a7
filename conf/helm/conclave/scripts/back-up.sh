# shellcheck shell=bash
# Takes a backup into a new directory of /backups, and keeps the newest KEEP. Only a verified one gets its name.
cd /backups || exit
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
chmod -R g+rX "$unfinished" # for an uploader that runs as another user
mv -T "$unfinished" "$taken"
ln -sfn "$taken" latest
sync -f .
find . -maxdepth 1 -name '2???????T??????Z' ! -name "$taken" | sort -r | tail -n "+$KEEP" | xargs -r rm -rf
echo "the backup is in $taken"
