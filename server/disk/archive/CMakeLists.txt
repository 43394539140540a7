conclave_library(conclave-archive USES conclave-common conclave-rows conclave-kv conclave-tree PRIVATE_USES OpenSSL::Crypto ZLIB::ZLIB)
