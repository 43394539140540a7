conclave_library(conclave-takeover-guard USES conclave-common Threads::Threads PRIVATE_USES conclave-sockets)
conclave_optimize_for_size(conclave-takeover-guard)
