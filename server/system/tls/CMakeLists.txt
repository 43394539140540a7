conclave_library(conclave-tls USES conclave-common conclave-asio OpenSSL::SSL OpenSSL::Crypto fmt::fmt
    PRIVATE_USES conclave-certificates)
