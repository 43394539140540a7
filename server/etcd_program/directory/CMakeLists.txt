conclave_library(conclave-etcd-directory USES conclave-daemon PRIVATE_USES conclave-files XXHASH)
conclave_optimize_for_size(conclave-etcd-directory)
