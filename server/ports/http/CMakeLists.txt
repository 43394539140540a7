conclave_library(conclave-http USES conclave-common PRIVATE_USES Boost::headers)
