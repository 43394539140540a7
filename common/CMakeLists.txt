conclave_library(conclave-common USES fmt::fmt PRIVATE_USES OpenSSL::Crypto XXHASH)
conclave_public_headers(conclave-common assert.hpp errc.hpp identity.hpp jute.hpp output.hpp protocol.hpp result.hpp types.hpp)

add_subdirectory(certificates)
add_subdirectory(kerberos)
if(CONCLAVE_SERVER OR CONCLAVE_SHELL)
    add_subdirectory(files)
    add_subdirectory(znode_json)
endif()
