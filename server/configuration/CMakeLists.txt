conclave_library(conclave-configuration USES conclave-common PRIVATE_USES conclave-etcd-service conclave-files PCRE2)
conclave_optimize_for_size(conclave-configuration)
