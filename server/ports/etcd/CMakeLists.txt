conclave_library(conclave-etcd
    USES conclave-common conclave-http conclave-kv conclave-replica conclave-net conclave-tls conclave-asio Boost::headers conclave-runtime
    PRIVATE_USES conclave-prometheus conclave-resources conclave-boost-json nlohmann_json::nlohmann_json
        NGHTTP2 CRYPT OpenSSL::Crypto ZLIB::ZLIB)
# Boost.JSON 1.81 adds an exponent of a client to a count of digits without a check. The reader ignores such a sum.
set_source_files_properties(json_reader.cpp PROPERTIES COMPILE_OPTIONS -fwrapv)
