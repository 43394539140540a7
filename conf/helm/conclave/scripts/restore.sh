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
sync -f /backups
