# For the programs only: the client library speaks no HTTP.
conclave_library(conclave-network USES conclave-common PRIVATE_USES Boost::headers Boost::url)
conclave_optimize_for_size(conclave-network)
