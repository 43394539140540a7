conclave_library(conclave-entries USES conclave-common conclave-tree conclave-kv)
