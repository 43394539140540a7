conclave_library(conclave-zookeeper-import
    USES conclave-common conclave-maintenance
    PRIVATE_USES conclave-archive conclave-tree ZLIB::ZLIB)
