#!/bin/bash
# Starts conclaved with its arguments, and with the variables of ZooKeeper's official image (docs/install.md).
set -euf -o pipefail

file=/etc/conclave/conclave.cfg
original=/usr/share/conclave/container.cfg
volume=/var/lib/conclave
key_and_value='^[[:alnum:]._-]+='

declare -A key_of=(
    [ZOO_TICK_TIME]=tickTime [ZOO_INIT_LIMIT]=initLimit [ZOO_SYNC_LIMIT]=syncLimit
    [ZOO_MAX_CLIENT_CNXNS]=maxClientCnxns [ZOO_STANDALONE_ENABLED]=standaloneEnabled
    [ZOO_AUTOPURGE_PURGEINTERVAL]=autopurge.purgeInterval [ZOO_AUTOPURGE_SNAPRETAINCOUNT]=autopurge.snapRetainCount
    [ZOO_4LW_COMMANDS_WHITELIST]=4lw.commands.whitelist
)
settings=("${!key_of[@]}" ZOO_SERVERS ZOO_CFG_EXTRA ZOO_ADMINSERVER_ENABLED)
directories=(ZOO_DATA_DIR ZOO_DATA_LOG_DIR ZOO_CONF_DIR)
of_bitnami=(ZOO_SERVER_ID ZOO_ENABLE_AUTH ZOO_ENABLE_QUORUM_AUTH ZOO_TLS_CLIENT_ENABLE ZOO_TLS_QUORUM_ENABLE)

refuse() {
    echo "conclaved: cannot start: $*" >&2
    exit 2
}

warn() {
    echo "conclaved: warning: $*" >&2
}

# Prints the names that have a value, each followed by a blank.
given() {
    local name
    for name; do
        [ -z "${!name:-}" ] || printf '%s ' "$name"
    done
}

warn_of() {
    local names
    names=$(given "${@:2}")
    [ -z "$names" ] || warn "${names}will have no effect: $1"
}

lines_of_variables() {
    local name line
    for name in $(given "${!key_of[@]}"); do
        echo "${key_of[$name]}=${!name}"
    done
    case ${ZOO_ADMINSERVER_ENABLED:-true} in
    [Tt]rue | TRUE) ;;
    [Ff]alse | FALSE) echo admin.serverAddress=127.0.0.1 ;; # the health check still needs the endpoint
    *) refuse "ZOO_ADMINSERVER_ENABLED is '$ZOO_ADMINSERVER_ENABLED'; use true or false" ;;
    esac
    for line in ${ZOO_SERVERS:-}; do
        [[ $line =~ $key_and_value && $line != *=*=* ]] ||
            refuse "ZOO_SERVERS has ${line@Q}; write each server as server.1=HOST:2888:3888, with blanks between"
        printf '%s\n' "$line"
    done
    for line in ${ZOO_CFG_EXTRA:-}; do
        [[ $line =~ $key_and_value ]] || refuse "ZOO_CFG_EXTRA has ${line@Q}; write KEY=VALUE without quotes, with blanks between"
        [[ ! $line =~ ^admin\.(enableServer=false|serverPort=) || $line == *=2180 ]] ||
            warn "with $line, the image's health check on port 2180 fails; remove the setting, or replace the check"
        printf '%s\n' "$line"
    done
}

# Prints the lines of the variables, and the lines of the image that they do not replace.
merge() {
    local line defaults replaced=$'\n'$1
    defaults=$(<"$original")
    [[ ${ZOO_SERVERS:-} != *';'* ]] || replaced+=$'\nclientPort='
    [[ $replaced != *$'\nmetricsProvider.className='*Prometheus* ]] || defaults+=$'\nmetricsProvider.httpHost=0.0.0.0'
    # Variables that restrict the clients must not leave other ports open to all.
    [[ ! ${ZOO_SERVERS:-} =~ \;[^[:space:]]*: ]] || replaced+=$'\nclientPortAddress='
    if [[ $replaced == *$'\nsecureClientPort='* ]]; then
        defaults+=$'\nsecureClientPortAddress=*'
        [[ -n ${ZOO_SERVERS:-} || $replaced == *$'\nclientPort='* ]] || replaced+=$'\nclientPortAddress='
        [ -z "${ZOO_SERVERS:-}" ] || replaced+=$'\nclientPort='
    fi
    [[ $replaced != *$'\netcd.secureClientPort='* ]] || replaced+=$'\netcd.clientPort='
    if [[ $replaced =~ $'\n'(zookeeper\.)?(secureClientPort|clientPortAddress|enforce\.auth|sessionRequire) ]]; then
        replaced+=$'\netcd.clientPortAddress='
    fi
    printf '%s\n' "$1"
    while read -r line; do
        [[ $replaced == *$'\n'"${line%%=*}="* ]] || echo "$line"
    done <<<"$defaults"
}

# A missing id needs no refusal here, because conclaved refuses to start a member without one.
store_id() {
    local stored
    if [[ ! $ZOO_MY_ID =~ ^[0-9]{1,3}$ ]] || ((10#$ZOO_MY_ID > 255)); then
        refuse "ZOO_MY_ID is ${ZOO_MY_ID@Q}; use a number from 0 to 255"
    fi
    if [ ! -d "$data" ]; then
        warn "ZOO_MY_ID cannot be stored, because the dataDir '$data' does not exist; mount a volume there"
        return
    fi
    [ ! -e "$data/myid" ] || stored=$(tr -dc 0-9 <"$data/myid")
    if [ -n "${stored:-}" ]; then
        ((10#$stored != 10#$ZOO_MY_ID)) || return 0
        [[ ! -e $data/conclave && ! -e $data/version-2 ]] ||
            refuse "ZOO_MY_ID is $ZOO_MY_ID, but $data/myid says $stored; correct the variable, or mount the volume of this server"
    fi
    echo "$ZOO_MY_ID" >"$data/myid" || refuse "ZOO_MY_ID cannot be stored; let user $EUID write to $data"
}

refuse_bitnami() {
    local name
    for name in $(given "${of_bitnami[@]}"); do
        [[ ${!name,,} =~ ^(no|false)$ ]] || refuse "this image does not take Bitnami's $name; $1"
    done
}

# Ignoring these would leave a server without its login or TLS.
check_foreign_settings() {
    local names
    names=$(given "${directories[@]}")
    [ -z "$names" ] || refuse "this image does not take ${names% }; mount the data at $volume, and a configuration at $file"
    refuse_bitnami "use ZOO_MY_ID, and settings in ZOO_CFG_EXTRA"
    [[ ! "${JVMFLAGS:-} ${SERVER_JVMFLAGS:-}" =~ -D((zookeeper\.|jute\.|java\.security\.auth)[^=\ ]*) ]] ||
        refuse "this image does not take ${BASH_REMATCH[1]} from the flags for Java; move it into ZOO_CFG_EXTRA, without -D"
    [ ! -e /conf/zoo.cfg ] ||
        refuse "this image does not read /conf/zoo.cfg; mount the file at $file, with dataDir=$volume and clientPortAddress=*"
}

check_volumes() {
    local old
    for old in /data /datalog "$volume"; do
        [[ ! -e $old/version-2 || -e $volume/conclave || ${ZOO_CFG_EXTRA:-} == *takeover.from=* ]] ||
            refuse "$old/version-2 holds data of ZooKeeper, which this server does not read. Import it once, with the" \
                "arguments 'import /data /datalog $volume', or remove it from the container (docs/install.md)"
    done
    # Docker, Podman and containerd give a volume without a name 64 digits.
    if [[ -e /data || -e /datalog ]] && ! grep " $volume " /proc/self/mountinfo | grep -qvE '/volumes/[0-9a-f]{64}'; then
        refuse "the data would be lost with this container, because the image does not use /data; mount a volume at $volume," \
            "after you have copied any present content of $volume into it"
    fi
}

warn_of_unknown_variables() {
    local name
    for name in "${!ZOO_@}"; do
        # Kubernetes sets such variables for a service whose name begins with zoo.
        [[ $name =~ _SERVICE_|_PORT_[0-9] || ${!name} == tcp://* ]] ||
            [[ " ZOO_MY_ID ${settings[*]} ${directories[*]} ${of_bitnami[*]} " == *" $name "* ]] ||
            warn_of "docs/install.md lists the variables of this image" "$name"
    done
}

# Prints the command, or the configuration file of a server.
first_operand() {
    while [[ ${1:-} == -* ]]; do
        [ "$1" != -D ] || shift
        shift || true
    done
    echo "${1:-}"
}

data_directory_of() {
    sed -n 's/[[:space:]]*$//; s/^[[:space:]]*dataDir[[:space:]]*=[[:space:]]*//p' "$1" | tail -n 1
}

arguments=("$@")
operand=$(first_operand "$@")
if [[ " $* " == *" $file "* ]] && cmp -s "$file" "$original"; then
    if [ "$operand" = "$file" ]; then
        check_foreign_settings
        check_volumes
    fi
    lines=$(lines_of_variables)
    if [ -n "$lines" ]; then
        # Options -D would show passwords in the list of processes, and only this directory is writable in every container.
        merged=$(mktemp /dev/shm/ZOO-variables.XXXXXX)
        merge "$lines" >"$merged"
        for index in "${!arguments[@]}"; do
            [ "${arguments[index]}" != "$file" ] || arguments[index]=$merged
        done
    fi
else
    if [ -f "$operand" ]; then
        refuse_bitnami "write the settings into $operand, and remove the variable"
        [ -z "${ZOO_CFG_EXTRA:-}" ] || refuse "ZOO_CFG_EXTRA has no effect with your own $operand; move its settings into that file"
    fi
    warn_of "the image's own $file is not in use" "${settings[@]}" "${directories[@]}" "${of_bitnami[@]}"
fi
warn_of "there is no Java" JVMFLAGS SERVER_JVMFLAGS
warn_of_unknown_variables
operand=$(first_operand "${arguments[@]}")
if [ -f "$operand" ] && [ -n "${ZOO_MY_ID:-}" ]; then
    data=$(data_directory_of "$operand") # ZOO_CFG_EXTRA may have moved it
    store_id
fi
exec conclaved "${arguments[@]}"
