find_package(CURL REQUIRED)

conclave_library(conclave-migration
    USES conclave-common conclave-fence conclave-kv conclave-maintenance
    PRIVATE_USES conclave-archive conclave-log conclave-replica CRYPT CURL::libcurl)
