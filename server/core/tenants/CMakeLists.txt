conclave_library(conclave-tenants USES conclave-replica conclave-zookeeper-service conclave-etcd-service)
