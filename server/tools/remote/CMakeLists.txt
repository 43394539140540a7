conclave_library(conclave-remote USES conclave-common conclave-sockets conclave-tls PRIVATE_USES conclave-maintenance)
conclave_optimize_for_size(conclave-remote)
