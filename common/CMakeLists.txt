conclave_library(conclave-common USES fmt::fmt PRIVATE_USES OpenSSL::Crypto XXHASH)
conclave_public_headers(conclave-common)

add_subdirectory(kerberos)
