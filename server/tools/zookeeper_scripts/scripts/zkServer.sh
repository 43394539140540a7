#!/usr/bin/env bash
# Starts, stops and asks a Conclave server, with the arguments, output and exit codes of ZooKeeper's zkServer.sh.
#
#   zkServer.sh [--config DIR] {start|start-foreground|stop|version|restart|status|print-cmd} [FILE]
#
# FILE is a name in the configuration directory, or a path. With the configuration of the systemd service `conclave`, the
# script starts and stops that service.

ZOOBINDIR=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
# shellcheck source=server/tools/zookeeper_scripts/scripts/zkEnv.sh
. "$ZOOBINDIR/zkEnv.sh"

stop_seconds=60

case ${2:-} in
'') ;;
*/*) ZOOCFG=$2 ;;
*) ZOOCFG=$ZOOCFGDIR/$2 ;;
esac
[ -z "${2:-}" ] || unlinked_configuration=
echo "Using config: $ZOOCFG" >&2
if [ ! -r "$ZOOCFG" ]; then
    echo "$ZOOCFG does not exist or cannot be read" >&2
fi

data_directory=$(setting dataDir)
pid_file=${ZOOPIDFILE:-$data_directory/zookeeper_server.pid}
output=$ZOO_LOG_DIR/zookeeper-${USER:-$(id -un)}-server-${HOSTNAME:-$(uname -n)}.out

if [ -n "${ZOO_DATADIR_AUTOCREATE_DISABLE:-}" ] && [ ! -d "$data_directory" ]; then
    echo "ZooKeeper data directory is missing at $data_directory fix the path or run initialize"
    exit 1
fi

is_service() {
    [ "$ZOOCFG" = "$service_configuration" ] && [ -d /run/systemd/system ]
}

server_flags=()
for flag in ${SERVER_JVMFLAGS:-} ${JVMFLAGS:-}; do
    case $flag in
    -Dzookeeper.log.* | -Dzookeeper.*.logger=* | -Dzookeeper.*.threshold=* | -Dzookeeper.jmx.*) ;;
    -Djava.security.auth.login.config=* | -Djava.security.krb5.conf=* | -Dzookeeper.* | -Djute.* | -Dznode.* | -Dreadonlymode.*)
        server_flags+=("$flag")
        ;;
    esac
done
# The server names the flags in these variables that it has not received, and refuses to start without one that restricts access.
export SERVER_JVMFLAGS JVMFLAGS
if is_service && [[ ${1:-} =~ ^(re)?start$ ]]; then
    server_flags=()
fi

# Prints the id of the server's process, if it runs.
running() {
    local pid
    if is_service; then
        pid=$(systemctl show --property MainPID --value conclave)
        [ "${pid:-0}" -ne 0 ] && echo "$pid"
    else
        pid=$(cat "$pid_file" 2>/dev/null) && [ -n "$pid" ] && kill -0 "$pid" 2>/dev/null && echo "$pid"
    fi
}

# Succeeds if the server still runs a second after its start. A configuration that cannot be used ends it at once.
launch() {
    if is_service; then
        systemctl start --no-block conclave && sleep 1 && running >/dev/null && return
        echo "The service conclave does not run; journalctl -u conclave has the reason" >&2
        return 1
    fi
    [ -r "$ZOOCFG" ] && mkdir -p "$data_directory" "$(dirname "$pid_file")" || return
    if ! { mkdir -p "$ZOO_LOG_DIR" && : >>"$output"; }; then
        echo "The log $output cannot be written; set ZOO_LOG_DIR to a directory of this user" >&2
        return 1
    fi
    nohup "$server" "$ZOOCFG" "${server_flags[@]}" >>"$output" 2>&1 </dev/null &
    printf '%s' $! >"$pid_file" || return
    sleep 1
    if ! running >/dev/null; then
        tail -n 1 "$output" >&2
        return 1
    fi
}

# Ends the script if the server would lack a protection, or serve an empty tree to the clients of the ZooKeeper that ran on this machine.
check_start() {
    local report
    if [ -n "$unlinked_configuration" ] && ! { is_service && systemctl --quiet is-enabled conclave; }; then
        echo "/etc/zookeeper/conf/zoo.cfg is missing, but ZooKeeper has left $unlinked_configuration." \
            "Link its directory to /etc/zookeeper/conf, or name the file to use: $0 start $service_configuration" >&2
    else
        report=$("$server" --check "$ZOOCFG" "${server_flags[@]}" 2>&1 >/dev/null)
        ! is_service || grep 'warning: the environment variable ' <<<"$report" >&2
        grep -E 'error: .* (holds data of |has no effect)' <<<"$report" >&2 || return 0
    fi
    echo "Starting zookeeper ... FAILED TO START"
    exit 1
}

start() {
    local pid
    printf 'Starting zookeeper ... '
    if pid=$(running); then
        echo "already running as process $pid."
        exit 1
    fi
    if ! launch; then
        echo "FAILED TO START"
        exit 1
    fi
    echo STARTED
}

# Returns when the server has ended, so that another one can have its port and its data.
stop() {
    local pid tries=0
    printf 'Stopping zookeeper ... '
    if is_service; then
        systemctl stop conclave || exit 1
    elif [ ! -f "$pid_file" ]; then
        echo "no zookeeper to stop (could not find file $pid_file)"
        return
    elif pid=$(running); then
        kill "$pid"
        while kill -0 "$pid" 2>/dev/null && [ $((tries += 1)) -le $((stop_seconds * 10)) ]; do
            sleep 0.1
        done
    fi
    rm -f "$pid_file"
    echo STOPPED
}

# Sets `address`, `port` and `is_secure` to those of the client port.
find_client_port() {
    local id line secure=
    is_secure=false
    address=$(setting clientPortAddress)
    port=$(setting clientPort)
    if [ -z "$port" ]; then
        id=$(cat "$data_directory/myid" 2>/dev/null)
        line=$(setting "server\.$id" | sed -n 's/^[^;]*;//p')
        if [ -z "$line" ]; then
            echo "Client port not found in static config file. Looking in dynamic config file."
            line=$(setting "server\.$id" "$(setting dynamicConfigFile)" | sed -n 's/^[^;]*;//p')
        fi
        IFS=';' read -r line secure <<<"${line// /}"
        port=${line##*:}
        [ "$port" = "$line" ] || address=${line%:*}
    fi
    if [ -z "$port" ]; then
        echo "Client port not found. Looking for secureClientPort in the static config."
        is_secure=true
        port=$(setting secureClientPort)
        address=$(setting secureClientPortAddress)
        port=${port:-${secure##*:}}
        [[ $secure != *:* ]] || address=${secure%:*}
    fi
    address=${address#[}
    address=${address%]}
    case $address in
    '' | '*') address=localhost ;;
    esac
}

# The line `Mode: ...` of the server at $address and $port.
mode() {
    if [ "$is_secure" = true ]; then
        "$shell" --client-configuration <(client_properties && echo zookeeper.sasl.client=false) \
            --server "$address:$port" --output json status 2>/dev/null |
            sed -n 's/.*"mode": *"\([a-z-]*\)".*/Mode: \1/p' | head -n 1
    else
        # shellcheck disable=SC2016 # the inner shell expands it
        timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && cat <&3' "$address" "$port" 2>/dev/null |
            grep Mode
    fi
}

status() {
    local found
    find_client_port
    if [ -z "$port" ]; then
        echo "Unable to find either secure or unsecure client port in any configs. Terminating."
        exit 1
    fi
    echo "Client port found: $port. Client address: $address. Client SSL: $is_secure."
    found=$(mode)
    if [ -z "$found" ]; then
        echo "Error contacting service. It is probably not running."
        exit 1
    fi
    echo "$found"
}

case ${1:-} in
start | start-foreground | restart)
    check_start
    ;;
esac

case ${1:-} in
start) start ;;
start-foreground) exec "$server" "$ZOOCFG" "${server_flags[@]}" ;;
print-cmd) echo "\"$server\" \"$ZOOCFG\"${server_flags[*]:+ ${server_flags[*]@Q}} >> \"$output\" 2>&1 < /dev/null" ;;
stop) stop ;;
version) "$server" --version ;;
restart)
    stop
    start
    ;;
status) status ;;
*) echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}" >&2 ;;
esac
