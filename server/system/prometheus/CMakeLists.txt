conclave_library(conclave-prometheus USES conclave-common conclave-replica)
conclave_optimize_for_size(conclave-prometheus)
