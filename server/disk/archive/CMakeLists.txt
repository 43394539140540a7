conclave_library(conclave-archive USES conclave-common conclave-rows conclave-kv PRIVATE_USES conclave-tree OpenSSL::Crypto ZLIB::ZLIB)
