find_package(CLI11 REQUIRED)

conclave_library(conclave-commands
    FOLDERS cluster takeover tenants
    PRIVATE_USES conclave-configuration conclave-files conclave-log conclave-maintenance conclave-version CLI11::CLI11 conclave-remote
        conclave-admin conclave-daemon conclave-etcd-directory conclave-from-etcd conclave-takeover conclave-preflight conclave-kerberos
        conclave-archive conclave-pacing conclave-network conclave-authority nlohmann_json::nlohmann_json)

# The program that conclaved runs for these commands. A server needs it neither to be built nor to run.
conclave_program(conclaved-tools program/main.cpp)
target_link_libraries(conclaved-tools PRIVATE conclave-commands conclave-maintenance conclave-write-interception)
conclave_use_jemalloc(conclaved-tools)
install(TARGETS conclaved-tools RUNTIME DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/conclave COMPONENT server OPTIONAL)
