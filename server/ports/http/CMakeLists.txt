conclave_library(conclave-http USES conclave-common)
