conclave_library(conclave-log USES conclave-common PRIVATE_USES conclave-ownership Threads::Threads)
