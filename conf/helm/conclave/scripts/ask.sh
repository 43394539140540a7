# shellcheck shell=bash
# Begins each script that talks to the servers. NAME is the name of the release's objects.
set -euo pipefail

# ask HOST PORT PATH [JSON] prints the body of the answer, and fails unless its status is 200.
ask() {
    local LC_ALL=C body=${4:-} method=GET answer
    [ -z "$body" ] || method=POST
    answer=$(printf '%s %s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s' "$method" "$3" "${#body}" "$body" | nc -w 5 "$1" "$2") || return
    printf '%s\n' "${answer#*$'\r\n\r\n'}"
    [[ $answer == HTTP/1.?' 200 '* ]]
}

# metric NAME PAGE prints the value, or -1.
metric() {
    awk -v name="$1" 'BEGIN { value = -1 } $1 == name { value = $2 } END { print value }' <<<"$2"
}

# Prints NAMESPACE.svc.DOMAIN.
namespace_domain() {
    awk '$1 == "search" { sub(/\.$/, "", $2); print $2 }' /etc/resolv.conf
}

# The final dot keeps the name of a missing pod from other name servers.
host_of() {
    echo "$1.$NAME-servers.$(namespace_domain)."
}
