#!/usr/bin/env bash
# Installs the Debian packages that Conclave needs, and nothing if they are all there. It starts and enables none of their
# services: the tests run their own etcd, Prometheus and KDC, and an etcd of the machine would take port 2379.
# On a system without apt, it names the libraries that are missing. It checks the compilers and interpreters, which are newer
# than Debian's, and installs the Python libraries of the tests in build/python.
#
#   scripts/install-dependencies.sh            build and test
#   scripts/install-dependencies.sh build      what compiles the server and the benchmark program
#   scripts/install-dependencies.sh package    what scripts/package.sh needs besides
#   scripts/install-dependencies.sh container  what conf/container/build.sh needs besides
#   scripts/install-dependencies.sh quick      what the quick tier of the tests needs in addition to build
#   scripts/install-dependencies.sh test       what the other tests need too: other people's clients, the real ZooKeeper
#                                              and etcd, clang for the fuzz targets,
#                                              spin for the protocol models, Doxygen for the reference,
#                                              the programs that scripts/lint.py runs, and the browser below
#   scripts/install-dependencies.sh bench      what scripts/measure.sh needs in addition to build and test
#   scripts/install-dependencies.sh browser    a browser for the tests of the console, 300 MB
#   scripts/install-dependencies.sh site       MkDocs, with which scripts/site.sh builds the manual; part of test
#   scripts/install-dependencies.sh go         checks Go, with which the release tier builds etcd's programs
#   scripts/install-dependencies.sh maven      checks Maven, with which the release tier downloads jars
#   scripts/install-dependencies.sh arm64      an emulator and libraries for arm64, and a compiler from conda-forge
#   scripts/install-dependencies.sh systems    what makes and boots the roots of other systems
#   scripts/install-dependencies.sh applications  Patroni, ClickHouse, and the test suites of other clients
set -euo pipefail

# Each package has a program or a header, by which other distributions are checked.
declare -A proof_of=(
    [ninja-build]=ninja [ccache]=ccache
    [libcli11-dev]=CLI/CLI.hpp [libcrypt-dev]=crypt.h [libedit-dev]=histedit.h [libfmt-dev]=fmt/format.h
    [libjemalloc-dev]=jemalloc/jemalloc.h [liblmdb-dev]=lmdb.h [libnghttp2-dev]=nghttp2/nghttp2.h
    [libpcre2-dev]=pcre2.h
    [libprotozero-dev]=protozero/pbf_reader.hpp [libsnappy-dev]=snappy.h [libssl-dev]=openssl/ssl.h [liburing-dev]=liburing.h
    [libxxhash-dev]=xxhash.h [libyaml-dev]=yaml.h [nlohmann-json3-dev]=nlohmann/json.hpp [zlib1g-dev]=zlib.h
)

# Debian 12's default Boost is too old, and Catch2 has had another name since. An installed Boost stays, as versions conflict.
boost=libboost-dev
catch=libcatch2-dev
if grep -qsx VERSION_CODENAME=bookworm /etc/os-release; then
    boost=libboost1.81-dev
    catch=catch2
fi
boost=$(dpkg-query --show --showformat='${Package} ${db:Status-Status}\n' 'libboost1.[89]?-dev' 2>/dev/null |
    awk '$2 == "installed" && $1 != "libboost1.80-dev" { print $1 }' | grep . || echo "$boost")
proof_of[$boost]=boost/asio/any_completion_handler.hpp # since 1.81
proof_of[${boost/libboost/libboost-url}]=boost/url.hpp

build_packages=(
    "${!proof_of[@]}"
    libkrb5-dev
)
package_packages=(debhelper)
container_packages=(mmdebstrap)
quick_packages=("$catch" openssl python3-kazoo)
test_packages=(
    btrfs-progs e2fsprogs fuse3 libfuse2 xfsprogs
    clang-14 clang-22 libclang-rt-22-dev llvm-22
    clang-format-14 clang-tidy-22 shellcheck
    collectd-core
    debhelper lintian
    doxygen etcd-client etcd-server libcurator-discovery-java libcurator-recipes-java
    curl git iproute2 libzookeeper-mt-dev netcat-openbsd pkg-config prometheus
    krb5-admin-server krb5-kdc krb5-user
    mold
    spin
    tmux
    zktop zookeeper zookeeper-bin
)
bench_packages=(linux-perf util-linux-extra)
application_packages=(
    clickhouse-server golang-github-samuel-go-zookeeper-dev patroni postgresql procps python3-etcd python3-psycopg2
)
browser_packages=(chromium chromium-driver fonts-dejavu-core)

scripts=$(dirname "${BASH_SOURCE[0]:-$0}")

suggest_archive() {
    echo "Or take the archive conclave-VERSION-linux-ARCH.tar.gz, which needs no compiler and only glibc:" \
        "scripts/package.sh makes it on Debian 12, also in a container (docs/install.md)." >&2
}

# require NAME VERSION COMMAND...: the first number that the command prints is at least VERSION.
require() {
    local found
    found=$("${@:3}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)+' | sed -n 1p || true)
    printf '%s\n' "$2" "$found" | sort --version-sort --check=quiet && return
    echo "$0: cannot continue without $1 $2 or later: '${*:3}' gives ${found:-no version}." \
        "Install it, and put it first in PATH (docs/install.md#from-source)." >&2
    exit 1
}

# They are only unpacked, so that this system needs no second architecture.
unpack_arm64_libraries() {
    local root link libraries
    root=$(realpath -m "$scripts/../build/arm64-root")
    [ ! -d "$root" ] || return 0
    rm -rf "$root.new"
    mkdir -p "$root.new"
    libraries=$(printf '%s\n' "${build_packages[@]}" | grep -e '-dev$' | xargs)
    mmdebstrap --quiet --mode=chrootless --variant=extract --architectures=arm64 --include="$libraries $catch" \
        "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$root.new"
    # The emulator prefers each path that exists here, and the linker would follow absolute links out of this folder.
    find "$root.new" -mindepth 1 -maxdepth 1 ! -name usr ! -name lib -exec rm -rf {} +
    find "$root.new" -lname '/*' -name '*.so*' | while read -r link; do
        ln --symbolic --force --relative "$root.new$(readlink "$link")" "$link"
    done
    mv "$root.new" "$root"
}

# Debian's cross-compiler is too old.
install_arm64_compiler() {
    local prefix
    prefix=$(realpath -m "$scripts/../build/arm64-compiler")
    [ ! -d "$prefix" ] || return 0
    require micromamba 2.0 micromamba --version
    micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge 'gxx_impl_linux-aarch64=15.2.0'
    # With this file, each program would search the compiler's folder for libraries, on every machine that runs it.
    rm "$prefix"/lib/gcc/*/*/specs
}

if [ $# -eq 0 ]; then
    set -- build test
fi
wanted=()
python_groups=()
for group in "$@"; do
    case $group in
    build)
        require g++ 16 "${CXX:-c++}" --version
        require CMake 4.4 cmake --version
        wanted+=("${build_packages[@]}")
        ;;
    package | container) require Python 3.15 python3 --version ;;&
    package) wanted+=("${package_packages[@]}") ;;
    container) wanted+=("${container_packages[@]}") ;;
    arm64-tools) wanted+=(binutils-aarch64-linux-gnu mmdebstrap qemu-user) ;;
    arm64)
        "${BASH_SOURCE[0]}" arm64-tools
        unpack_arm64_libraries
        install_arm64_compiler
        ;;
    systems) wanted+=(mmdebstrap systemd-container) ;;
    quick | test | bench | site | applications)
        require Python 3.15 python3 --version
        python_groups+=("$group")
        ;;&
    quick) wanted+=("${quick_packages[@]}") ;;
    applications)
        require Go 1.27 go version
        require Node.js 26 node --version
        wanted+=("${application_packages[@]}")
        ;;
    go) require Go 1.27 go version ;;
    maven) require Maven 3.10 mvn --version ;;
    test) require Java 25 javac --version ;&
    test-tools) wanted+=("${quick_packages[@]}" "${test_packages[@]}" "${browser_packages[@]}") ;;
    bench) wanted+=("${bench_packages[@]}") ;;
    browser) wanted+=("${browser_packages[@]}") ;;
    site) ;;
    *)
        echo "$0: unknown group '$group', expected build, package, container, quick, test, bench, browser, site, go, maven, arm64, systems or applications" >&2
        exit 2
        ;;
    esac
done

install_python() {
    [ ${#python_groups[@]} -eq 0 ] || "$scripts/install-python.sh" "${python_groups[@]}"
}

is_present() {
    if [[ $1 == *.h* ]]; then
        printf '#if !__has_include(<%s>)\n#error\n#endif\n' "$1" | "${CXX:-c++}" -E -x c++ - >/dev/null 2>&1
    else
        command -v "$1" >/dev/null
    fi
}

# Other distributions have other names for their packages, so the script only looks. A test names what else it lacks.
if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
    lacking=
    for package in "${wanted[@]}"; do
        proof=${proof_of[$package]:-}
        [ -z "$proof" ] || is_present "$proof" || lacking+="  $proof (on Debian: $package)"$'\n'
    done
    if [ -z "$lacking" ]; then
        install_python
        exit 0
    fi
    echo "$0: cannot build, because these programs or headers are missing. Install them with your package manager:" >&2
    printf %s "$lacking" | sort >&2
    suggest_archive
    exit 1
fi

# dpkg-query fails if it does not know one of the packages; those are missing then, like any that it does not list.
installed=$(dpkg-query --show --showformat='${Package} ${db:Status-Status}\n' "${wanted[@]}" 2>/dev/null || true)
missing=()
for package in "${wanted[@]}"; do
    if ! grep --quiet --line-regexp --fixed-strings "$package installed" <<<"$installed"; then
        missing+=("$package")
    fi
done
if [ ${#missing[@]} -eq 0 ]; then
    install_python
    exit 0
fi

as_root=()
if [ "$(id -u)" -ne 0 ]; then
    as_root=(sudo)
fi

# Packages ask this file before they start a service. A file of the administrator stays. Ours refuses only during this
# installation, so it does no harm if the script is killed before it has removed the file.
policy=/usr/sbin/policy-rc.d
has_own_policy=false

forbid_starts() {
    if [ ! -e "$policy" ]; then
        has_own_policy=true
        # shellcheck disable=SC2016 # the policy expands it
        printf '%s\n' '#!/bin/sh' '[ -z "$CONCLAVE_STARTS_NO_SERVICE" ] || exit 101' | "${as_root[@]}" tee "$policy" >/dev/null
        "${as_root[@]}" chmod 755 "$policy"
    fi
}

# A service of the administrator may have the name of one that a package brings, such as etcd.service.
earlier_services=$(find /{etc,run,lib,usr/local/lib}/systemd/system/ /etc/init.d/ -maxdepth 1 -printf '%f\n' 2>/dev/null |
    sed 's/\.service$//' || true)

# Packages enable their services without asking the policy. Only those that this script has installed are disabled.
disable_services() {
    local file now=()
    [ ! -d /run/systemd/system ] || now=(--now)
    for file in $(dpkg-query --listfiles "${missing[@]}" 2>/dev/null | grep -E '\.service$|^/etc/init\.d/'); do
        if grep --quiet --line-regexp --fixed-strings -e "$(basename "$file" .service)" <<<"$earlier_services"; then
            continue
        fi
        case $file in
        *@.service) ;;
        */systemd/system/*.service)
            if command -v systemctl >/dev/null; then
                "${as_root[@]}" systemctl --quiet disable "${now[@]}" "${file##*/}"
            fi
            ;;
        /etc/init.d/*) "${as_root[@]}" update-rc.d "${file##*/}" disable ;;
        esac || echo "$0: cannot disable the service ${file##*/}; disable it yourself" >&2
    done
}

finish() {
    disable_services
    [ "$has_own_policy" = false ] || "${as_root[@]}" rm -f "$policy"
}

echo "installing: ${missing[*]}"
"${as_root[@]}" apt-get update
trap finish EXIT
forbid_starts
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive CONCLAVE_STARTS_NO_SERVICE=1 \
    apt-get install --yes --no-install-recommends --no-remove "${missing[@]}" || {
    code=$?
    echo "$0: apt cannot install these packages. They exist on Debian 12, and those of the groups build and quick also on 13." >&2
    suggest_archive
    exit "$code"
}
install_python
