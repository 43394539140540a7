# Objects that become part of the client library and of server/ports/sasl, so programs link no further archive. MIT's library is
# loaded at run time; the build needs only its headers.
if(CONCLAVE_KERBEROS AND GSSAPI_INCLUDE_DIR)
    add_library(conclave-kerberos OBJECT acceptor.cpp gssapi.cpp initiator.cpp)
    target_include_directories(conclave-kerberos SYSTEM PRIVATE ${GSSAPI_INCLUDE_DIR})
else()
    add_library(conclave-kerberos OBJECT absent.cpp)
endif()
target_link_libraries(conclave-kerberos PRIVATE conclave-common conclave-warnings)
set_target_properties(conclave-kerberos PROPERTIES UNITY_BUILD OFF) # an archive would get two members of one name
