conclave_library(conclave-replica
    FOLDERS .. ../entries ../zookeeper/service
        ../etcd/service ../etcd/service/leases ../etcd/service/locks ../etcd/service/users
    USES conclave-common conclave-zab conclave-tree conclave-kv conclave-session)
