conclave_library(conclave-session USES conclave-common conclave-rows conclave-replica)
