conclave_library(conclave-kv FOLDERS messages state watch USES conclave-common conclave-rows PRIVATE_USES XXHASH)
