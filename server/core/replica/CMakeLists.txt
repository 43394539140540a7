conclave_library(conclave-replica USES conclave-common conclave-zab conclave-rows)
