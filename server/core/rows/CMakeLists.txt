conclave_library(conclave-rows USES conclave-common PRIVATE_USES XXHASH)
