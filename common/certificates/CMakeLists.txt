# Objects that become part of the client library and of server/system/tls, so programs link no further archive.
add_library(conclave-certificates OBJECT
    client_context.cpp host_name.cpp jks.cpp key_choice.cpp namesakes.cpp openssl.cpp pkcs12.cpp reloader.cpp
    store.cpp store_file.cpp subject_name.cpp)
target_link_libraries(conclave-certificates PRIVATE conclave-common OpenSSL::SSL conclave-warnings)
set_target_properties(conclave-certificates PROPERTIES UNITY_BUILD OFF) # an archive would get two members of one name
