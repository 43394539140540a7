conclave_library(conclave-tree USES conclave-common conclave-access conclave-rows PRIVATE_USES XXHASH)
