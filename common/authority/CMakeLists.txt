conclave_library(conclave-authority USES conclave-common PRIVATE_USES conclave-certificates conclave-files OpenSSL::SSL)
