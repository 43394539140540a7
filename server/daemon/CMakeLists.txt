conclave_library(conclave-daemon
    USES conclave-configuration conclave-etcd conclave-log conclave-net conclave-replica conclave-sasl conclave-store
        conclave-takeover-guard
    PRIVATE_USES conclave-admin conclave-archive conclave-ownership conclave-version spdlog::spdlog)
