conclave_library(conclave-sockets USES conclave-common Threads::Threads)
conclave_optimize_for_size(conclave-sockets)
