# shellcheck shell=bash
# All pods share the configuration, so a mistake in it would also stop those that restart for another reason.
domain=$(namespace_domain)
if [ -n "$CLUSTER_DOMAIN" ] && [ "$CLUSTER_DOMAIN" != "${domain#*.svc.}" ]; then
    echo "the servers would not find each other with clusterDomain=$CLUSTER_DOMAIN; set it to ${domain#*.svc.}" >&2
    exit 1
fi
printf '%s\n' "$KEYS" >/dev/shm/configuration
conclaved --check=syntax /dev/shm/configuration >/dev/null
