conclave_library(conclave-tree USES conclave-common conclave-rows PRIVATE_USES XXHASH)
