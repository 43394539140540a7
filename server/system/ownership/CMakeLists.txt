conclave_library(conclave-ownership)
