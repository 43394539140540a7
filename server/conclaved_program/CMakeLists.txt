conclave_library(conclave-conclaved-program
    PRIVATE_USES conclave-daemon conclave-command-line conclave-takeover-guard conclave-version)
