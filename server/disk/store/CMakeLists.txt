conclave_library(conclave-store USES conclave-common conclave-rows PRIVATE_USES conclave-ownership LMDB XXHASH Threads::Threads)
