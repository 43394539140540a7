# shellcheck shell=bash
# All backups of the claim share one record of restores, so each restore continues after the zxids and revisions of the others.
set -euo pipefail
if [ ! -e "/backups/$BACKUP" ]; then
    echo "cannot restore: the claim has no $BACKUP. Set restore.path to one of:" >&2
    ls /backups >&2
    exit 1
fi
record=/backups/$BACKUP/restores.json
shared=/backups/.restores.json
[ ! -d "/backups/$BACKUP" ] || [ ! -e "$shared" ] || cp "$shared" "$record"
conclaved restore "/backups/$BACKUP" /var/lib/conclave
[ ! -e "$record" ] || cp "$record" "$shared"
# A snapshot file or a copied directory may bring a cluster id that the claim does not know. The next backup accepts it.
[[ $(realpath "/backups/$BACKUP") == /backups/2???????T??????Z ]] || touch "/backups/.restored-$NAME" ||
    echo "warning: cannot record the restore in the claim, so the backups of $NAME may need another backup.claim" >&2
sync -f /backups
