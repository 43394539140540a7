conclave_library(conclave-takeover
    USES conclave-common conclave-sockets conclave-takeover-guard conclave-maintenance conclave-zookeeper-import
        conclave-preflight conclave-remote conclave-tree conclave-tls Threads::Threads
    PRIVATE_USES conclave-archive conclave-ownership conclave-prometheus nlohmann_json::nlohmann_json XXHASH)
