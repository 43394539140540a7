conclave_library(conclave-etcd-service
    FOLDERS leases locks users
    USES conclave-common conclave-rows conclave-replica conclave-kv
    PRIVATE_USES conclave-entries)
