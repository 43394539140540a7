conclave_library(conclave-resources)
