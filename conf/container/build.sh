#!/usr/bin/env bash
# Builds a container image on Debian 12, from this checkout and Debian's libraries. Needs no other image and no registry.
#
#   conf/container/build.sh [TO]               writes TO (build/container/conclave.tar), and conclave-etcd.tar beside it
#   conf/container/build.sh --build DIR [TO]   packs what was built in DIR, for x86-64 or arm64
#
#   docker load --input build/container/conclave.tar       or: podman load
#   docker run --read-only --tmpfs /tmp --volume conclave:/var/lib/conclave --publish 127.0.0.1:2181:2181 conclave
#
# The image conclave-etcd has the same files. Like etcd's own, it starts /usr/local/bin/etcd as root: only root can read the
# keys that kubeadm mounts. The same build, commit and packages of Debian give the same bytes.
set -euo pipefail
umask 022

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
# shellcheck source=scripts/packing.sh
. "$root/scripts/packing.sh"

# Probes and init containers of released manifests need bash and sh, and the usual health checks of ZooKeeper a whole nc.
packages=(
    base-files bash busybox ca-certificates gcc-12-base libc-bin libc6 libgcc-s1 libstdc++6 ncurses-base netcat-openbsd
    libbsd0 libcrypt1 libedit2 libjemalloc2 liblmdb0 libmd0 libnghttp2-14 libsnappy1v5 libssl3 libtinfo6 liburing2 libxxhash0
    libpcre2-8-0 libyaml-0-2 zlib1g
    libcom-err2 libgssapi-krb5-2 libk5crypto3 libkeyutils1 libkrb5-3 libkrb5support0
)
commands=(
    '[' awk base64 basename cat chgrp chmod chown cmp cp cut date dd df diff dirname du echo egrep env expr false fgrep find grep
    gunzip gzip head hostname id kill less ln ls md5sum mkdir mkfifo mktemp more mv nproc od paste pidof printf ps pwd readlink
    realpath rm rmdir sed seq setsid sh sha1sum sha256sum sha512sum sleep sort stat stty sync tac tail tar tee test timeout touch
    tr true truncate uname uniq wc which whoami xargs yes zcat
)

unpack_debian() {
    local package
    mkdir -p "$scratch/packages" "$tree"/usr/{bin,lib,sbin} "$tree/var/lib/dpkg/status.d"
    ln -s usr/bin usr/lib usr/sbin "$tree"
    # shellcheck disable=SC2016 # the hook expands them
    TO=$scratch/packages mmdebstrap --quiet --mode=chrootless --variant=extract --architectures="$architecture" \
        --include="${packages[*]}" --extract-hook='cp "$1"/var/cache/apt/archives/*.deb "$TO"' bookworm /dev/null
    for package in "${packages[@]}"; do
        dpkg-deb --fsys-tarfile "$scratch/packages/$package"_*.deb |
            tar --extract --keep-directory-symlink --same-permissions --directory="$tree"
        # Scanners for vulnerabilities read the versions there.
        dpkg-deb --field "$scratch/packages/$package"_*.deb >"$tree/var/lib/dpkg/status.d/$package"
    done
}

# Does the work of the packages' scripts, which cannot run for another processor.
configure_debian() {
    local command
    for command in "${commands[@]}"; do
        ln -s busybox "usr/bin/$command"
    done
    ln -s nc.openbsd usr/bin/nc
    mkdir -p usr/lib/ssl
    cat usr/share/ca-certificates/mozilla/* >etc/ssl/certs/ca-certificates.crt
    ln -s /etc/ssl/certs/ca-certificates.crt usr/lib/ssl/cert.pem
    ln -s /etc/ssl/certs usr/lib/ssl/certs
    cp usr/share/libc-bin/nsswitch.conf etc
    rmdir var/run
    ln -s /run var/run
    printf '%s\n' root:x:0:0::/root:/bin/bash conclave:x:64181:64181::/var/lib/conclave:/bin/false \
        nobody:x:65534:65534::/:/bin/false >etc/passwd
    printf '%s\n' root:x:0: conclave:x:64181: nogroup:x:65534: >etc/group
}

add_conclave() {
    local component
    for component in server shell etcd; do
        cmake --install "$build" --component "$component" --prefix "$tree/usr" --strip >/dev/null
    done
    ln --force usr/bin/etcd usr/bin/conclaved # That program is conclaved under this name.
    install -D "$here/entrypoint.sh" usr/libexec/conclave/entrypoint
    install -D -m 644 "$here/conclave.cfg" etc/conclave/conclave.cfg
    install -D -m 644 "$here/conclave.cfg" usr/share/conclave/container.cfg
    install -D -m 644 "$root/conf/debian/copyright" usr/share/doc/conclave/copyright
    mkdir -p usr/local/bin
    ln -s /usr/bin/etcd usr/local/bin/etcd
}

remove_unused_files() {
    rm -rf usr/share/{ca-certificates,gcc,gdb,info,lintian,locale,man} usr/lib/*/{audit,engines-3,libmvec.so.*} \
        usr/sbin/* usr/bin/{iconv,localedef} usr/lib/systemd
    find usr/lib/*/gconv -type f ! -name UTF-16.so ! -name UTF-32.so ! -name gconv-modules -delete # for files from Windows
    find usr/share/doc -type f ! -name copyright -delete
    find usr/share/doc \( -xtype l -o -type d -empty \) -delete
    hardlink --quiet --ignore-time usr/share/doc # The packages of one source have the same copyright file.
}

build=
if [ "${1:-}" = --build ] && [ $# -ge 2 ]; then
    build=$(realpath "$2")
    shift 2
fi
if [ $# -gt 1 ] || [[ ${1:-} == -* ]]; then
    exit_with_usage
fi
image=$(realpath -m "${1:-$root/build/container/conclave.tar}")
require_debian_12 "the image"

"$root/scripts/install-dependencies.sh" build container >&2
if [ -z "$build" ]; then
    build_programs release >&2
    build=$root/build/release
fi
architecture=$(architecture_of "$build")

make_scratch_in "$(dirname "$image")"
tree=$scratch/tree
unpack_debian
cd "$tree"
configure_debian
add_conclave
remove_unused_files
reproducible_tar --create --file="$scratch/layer.tar" .
# A new volume gets this mode, and so serves any user. The files that root restores into it go to this owner.
mkdir -m 1777 var/lib/conclave
reproducible_tar --append --file="$scratch/layer.tar" --owner=64181 --group=64181 ./var/lib/conclave

python3 -B "$here/image.py" "$scratch/layer.tar" "$here/image.json" "$image" conclave:latest "$architecture"
python3 -B "$here/image.py" "$scratch/layer.tar" "$here/etcd-image.json" "$(dirname "$image")/conclave-etcd.tar" \
    conclave-etcd:latest "$architecture"
echo "$image"
