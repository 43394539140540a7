conclave_library(conclave-startup USES conclave-replica)
conclave_optimize_for_size(conclave-startup)
