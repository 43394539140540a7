conclave_library(conclave-command-line USES conclave-common PRIVATE_USES conclave-version)
conclave_optimize_for_size(conclave-command-line)
