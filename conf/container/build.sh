#!/usr/bin/env bash
# Builds a container image from Debian's packages and those of scripts/package.sh. Needs no other image and no registry.
#
#   conf/container/build.sh [TO]     writes TO (build/container/conclave.tar), and conclave-etcd.tar beside it
#
#   docker load --input build/container/conclave.tar       or: podman load
#   docker run --read-only --tmpfs /tmp --volume conclave:/var/lib/conclave --publish 127.0.0.1:2181:2181 conclave
#
# The image has the server, the shell and a minimal Debian. It runs as user 64181, and writes only to /var/lib/conclave.
# `conclaved backup --verify` and some other commands need /tmp. The image conclave-etcd has the same files. Like etcd's
# own, it starts /usr/local/bin/etcd as root: only root can read the keys that kubeadm mounts.
set -euo pipefail

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
image=$(realpath -m "${1:-$root/build/container/conclave.tar}")
packages=$root/build/packages

"$root/scripts/install-dependencies.sh" container
"$root/scripts/package.sh" >&2 # always: packages that are already there may be of another commit

mkdir -p "$(dirname "$image")"
scratch=$(mktemp -d "$(dirname "$image")/scratch.XXXXXX")
trap 'rm -rf "$scratch"' EXIT

# The packages need a directory that apt's user can read. `sysusers` would give the user another number in each image.
mkdir "$scratch/packages"
cp "$packages"/conclave-{server,cli,etcd}_*.deb "$scratch/packages"
chmod -R a+rX "$scratch"
# shellcheck disable=SC2016 # the hooks expand $1
mmdebstrap --variant=essential --hook-dir=/usr/share/mmdebstrap/hooks/file-mirror-automount \
    --dpkgopt=path-exclude='/usr/share/doc/*' --dpkgopt=path-exclude='/usr/share/man/*' \
    --dpkgopt=path-exclude='/usr/share/locale/*' \
    --include="systemd-standalone-sysusers,ca-certificates,$(printf '%s,' "$scratch"/packages/*.deb)" \
    --essential-hook='echo conclave:x:64181:64181::/var/lib/conclave:/usr/sbin/nologin >>"$1/etc/passwd"' \
    --essential-hook='echo conclave:x:64181: >>"$1/etc/group"' \
    --customize-hook='install -d -o 64181 -g 64181 -m 0700 "$1/var/lib/conclave"' \
    --customize-hook='ln -s /usr/bin/etcd "$1/usr/local/bin/etcd"' \
    --customize-hook="copy-in '$here/conclave.cfg' /etc/conclave" \
    bookworm "$scratch/layer.tar"
python3 -B "$here/image.py" "$scratch/layer.tar" "$here/image.json" "$image"
etcd_image=$(dirname "$image")/conclave-etcd.tar
python3 -B "$here/image.py" "$scratch/layer.tar" "$here/etcd-image.json" "$etcd_image" conclave-etcd:latest
echo "$image"
