conclave_library(conclave-zab USES conclave-common PRIVATE_USES XXHASH)
