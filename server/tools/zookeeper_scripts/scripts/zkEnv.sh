# Finds the configuration and the programs for the other scripts, which source this file.
# shellcheck shell=bash disable=SC2034 # they use the variables
#
# The environment may set ZOOCFGDIR, ZOOCFG and ZOO_LOG_DIR, as for ZooKeeper's scripts, and so may the files java.env and
# zookeeper-env.sh in the configuration directory, and Debian's file `environment` there. `--config DIR` as the first
# argument is the same as ZOOCFGDIR.

if [ "${1:-}" = --config ] && [ $# -gt 1 ]; then
    ZOOCFGDIR=$2
    shift 2
fi

prefix=$(cd "$ZOOBINDIR/../../.." && pwd)
server=$prefix/bin/conclaved
shell=$prefix/bin/conclave
files=$prefix/libexec/conclave/zookeeper-files
service_configuration=/etc/conclave/conclave.cfg
unlinked_configuration=
default_log_directory=/var/log/conclave

# Only the archive has `licenses`. The `conf` of an installation's prefix may belong to another program.
if [ -d "$prefix/licenses" ]; then
    [ ! -d "$prefix/conf" ] || ZOOCFGDIR=${ZOOCFGDIR:-$prefix/conf}
    default_log_directory=$prefix/logs
fi

# Without a zoo.cfg, the configuration is that of the service `conclave`.
if [ -z "${ZOOCFGDIR:-}" ]; then
    if [ -e /etc/zookeeper/conf/zoo.cfg ]; then
        ZOOCFGDIR=/etc/zookeeper/conf
    else
        ZOOCFGDIR=$(dirname "$service_configuration")
        if [ -z "${ZOOCFG:-}" ]; then
            ZOOCFG=$(basename "$service_configuration")
            # Debian's package zookeeper leaves its configuration when it is removed, but not the link `conf` to it.
            unlinked_configuration=$(compgen -G '/etc/zookeeper/*/zoo.cfg' | paste -s -d ' ')
        fi
    fi
fi

# Prints a variable of Debian's file. That file also sets ZOOCFG and ZOOCFGDIR, which must stay as they are here.
debian_variable() {
    # shellcheck source=/dev/null
    (. "$ZOOCFGDIR/environment" >/dev/null && printf %s "${!1:-}")
}

if [ -f "$ZOOCFGDIR/environment" ]; then
    if [ -z "${ZOO_LOG_DIR:-}" ] && [ -w "$(debian_variable ZOO_LOG_DIR)" ]; then
        ZOO_LOG_DIR=$(debian_variable ZOO_LOG_DIR)
    fi
    JVMFLAGS=${JVMFLAGS:-$(debian_variable JVMFLAGS)}
    SERVER_JVMFLAGS="$(debian_variable JAVA_OPTS) ${SERVER_JVMFLAGS:-$(debian_variable SERVER_JVMFLAGS)}"
fi
for environment_file in zookeeper-env.sh java.env; do
    if [ -f "$ZOOCFGDIR/$environment_file" ]; then
        # shellcheck source=/dev/null
        . "$ZOOCFGDIR/$environment_file"
    fi
done
ZOOCFG=$ZOOCFGDIR/${ZOOCFG:-zoo.cfg}
ZOO_LOG_DIR=${ZOO_LOG_DIR:-$default_log_directory}

# The text of a configuration file. As for the server, it may be UTF-8 or UTF-16 with a byte-order mark.
text_of() {
    case $(head -c 2 "$1" 2>/dev/null | od -An -tx1) in
    ' ff fe' | ' fe ff') iconv -f UTF-16 -t UTF-8 "$1" ;;
    ' ef bb') tail -c +4 "$1" ;;
    *) cat "$1" 2>/dev/null ;;
    esac
}

# setting KEY [FILE]: the value in a configuration file, or nothing. The last line with the key counts.
setting() {
    text_of "${2:-$ZOOCFG}" | tr '\r' '\n' | sed -n "s/^[[:space:]]*$1[[:space:]]*[=:][[:space:]]*//p" |
        tail -n 1 | sed 's/[[:space:]]*$//'
}

# The settings for TLS and SASL that programs written in Java take as flags, in the format of a properties file.
client_properties() {
    local flag
    for flag in ${CLIENT_JVMFLAGS:-} ${JVMFLAGS:-}; do
        case $flag in
        -Dzookeeper.client.secure=* | -Dzookeeper.ssl.*) echo "${flag#-D}" ;;
        -Djava.security.auth.login.config=* | -Djava.security.krb5.conf=*) echo "${flag#-D}" ;;
        -Dzookeeper.sasl.client* | -Dzookeeper.server.principal=*) echo "${flag#-D}" ;;
        esac
    done
}
