conclave_library(conclave-access USES conclave-common)
