# shellcheck shell=bash
# Enables authentication for etcd clients, unless it is enabled. Until then the pod is not ready, so no client reaches it.
trap 'exit 0' TERM

call() {
    ask 127.0.0.1 "$PORT" "/v3/auth/$1" "$2"
}

password=$(tr -d '\r\n' </run/conclave/etcd-login/password | sed 's/[\\"]/\\&/g; s/\t/\\t/g')
if [ -z "$password" ]; then
    echo "cannot require a login: the key password in the Secret of logins.etcd is empty; set it" >&2
    exit 1
fi
root="{\"name\": \"root\", \"password\": \"$password\"}"
until [[ $(call status '{}') =~ \"enabled\":\ ?true ]]; do
    # The user and the role may exist, because all pods do this.
    call user/add "$root" || true
    call role/add '{"name": "root"}' || true
    { call user/changepw "$root" && call user/grant '{"user": "root", "role": "root"}' && call enable '{}'; } || sleep 1
done
echo "etcd clients must log in"
touch /tmp/etcd-login-required
while :; do
    sleep 86400 &
    wait
done
