conclave_library(conclave-etcd-program
    FOLDERS takeover
    USES conclave-daemon conclave-etcd-directory conclave-preflight
    PRIVATE_USES conclave-from-etcd conclave-tls nlohmann_json::nlohmann_json OpenSSL::Crypto YAML)
conclave_optimize_for_size(conclave-etcd-program)

conclave_program(etcd program/main.cpp)
target_link_libraries(etcd PRIVATE conclave-etcd-program conclave-conclaved-program conclave-version)
conclave_make_server(etcd)
# Only on request: /usr/local/bin/etcd would take the place of an etcd on that machine.
install(TARGETS etcd RUNTIME COMPONENT etcd EXCLUDE_FROM_ALL)
