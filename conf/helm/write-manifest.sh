#!/usr/bin/env bash
# Prints the plain manifest: conf/helm/write-manifest.sh >conf/kubernetes/conclave.yaml
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

cat <<'END'
# Three servers on Kubernetes: kubectl apply -f conclave.yaml
#
# Clients connect to conclave:2181 (ZooKeeper's protocol) or conclave:2379 (etcd's). conf/container/build.sh makes the
# image; push it to your registry, and write its name into the StatefulSet. Read docs/kubernetes.md before you change replicas.
#
# conf/helm/write-manifest.sh has made this file from the chart.
END
"${HELM:-helm}" template conclave conclave --values manifest-values.yaml | sed -e '/^# Source: /d' -e '/^ *$/d'
