# For the programs only: the client library writes no file.
conclave_library(conclave-files USES conclave-common)
