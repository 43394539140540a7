conclave_library(conclave-preflight USES conclave-common conclave-network conclave-sockets conclave-maintenance Threads::Threads)
conclave_optimize_for_size(conclave-preflight)
