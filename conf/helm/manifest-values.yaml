# The values from which write-manifest.sh makes conf/kubernetes/conclave.yaml. A published file can hold no secret, knows no
# namespace, and runs no hooks. A release with these values can take over the objects of that file.
hooks: false
clusterDomain: ""
tls: {servers: {mode: disabled}}
admin: {remote: false}
networkPolicy: {enabled: true}
