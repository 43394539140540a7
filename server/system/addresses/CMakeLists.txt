conclave_library(conclave-addresses)
