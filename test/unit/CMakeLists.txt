conclave_compile_alone(
    admin/four_letter_words_test.cpp
    admin/http_server_test.cpp
    admin/metrics_test.cpp
    admin/prometheus_test.cpp
    admin/server_text_test.cpp
    admin/watch_text_test.cpp
    configuration/load_test.cpp
    configuration/odd_values_test.cpp
    configuration/protection_test.cpp
    configuration/resolve_tls_test.cpp
    history/positions_test.cpp
    history/session_order_test.cpp
    log/log_crash_test.cpp
    log/log_thread_test.cpp
    log/log_writer_test.cpp
    log/memory_file_system_test.cpp
    maintenance/zookeeper_log_test.cpp
    maintenance/zookeeper_snapshot_test.cpp
    net/peer_addresses_test.cpp
    replica/requests_test.cpp
    session/watch_table_test.cpp
    shell/invocation_test.cpp
    shell/subtree_file_test.cpp
    store/power_loss_test.cpp
    store/snapshot_test.cpp
    tree/acl_validation_test.cpp
    zab/ensemble_time.cpp
)
conclave_unit_test(common USES conclave-common)
conclave_unit_test(zab USES conclave-zab)
target_sources(unit-zab PRIVATE zab/ensemble.cpp zab/ensemble_core.cpp zab/ensemble_time.cpp ${PROJECT_SOURCE_DIR}/test/simulation/core/disk.cpp
    ${PROJECT_SOURCE_DIR}/test/simulation/core/record_log.cpp)
conclave_unit_test(rows USES conclave-rows conclave-test-support)
conclave_unit_test(tree USES conclave-tree conclave-test-support)
conclave_unit_test(kv USES conclave-kv conclave-test-support)
target_sources(unit-kv PRIVATE kv/key_model.cpp kv/watch_driver.cpp)
conclave_unit_test(session USES conclave-session)
conclave_unit_test(replica USES conclave-replica conclave-test-support)
conclave_unit_test(ownership USES conclave-ownership)
conclave_unit_test(log USES conclave-log conclave-test-support)
conclave_unit_test(store USES conclave-store)
conclave_unit_test(tls USES conclave-tls conclave-test-support)
conclave_unit_test(net USES conclave-net conclave-test-support)
conclave_unit_test(etcd USES conclave-etcd conclave-test-support NGHTTP2)
target_sources(unit-etcd PRIVATE etcd/h2_client.cpp)
conclave_unit_test(admin USES conclave-admin conclave-test-support OpenSSL::SSL)
conclave_unit_test(configuration USES conclave-configuration)
conclave_unit_test(sasl USES conclave-sasl conclave-test-support)
conclave_unit_test(migration USES conclave-migration conclave-archive conclave-test-support)
conclave_unit_test(maintenance USES conclave-maintenance ZLIB::ZLIB)
target_sources(unit-maintenance PRIVATE maintenance/written_history.cpp)
conclave_unit_test(takeover USES conclave-takeover ZLIB::ZLIB)
conclave_unit_test(history USES conclave-history)
target_sources(unit-history PRIVATE history/simulated_clients.cpp)
if(TARGET conclave-shell)
    conclave_unit_test(shell USES conclave-shell nlohmann_json::nlohmann_json)
endif()
conclave_unit_test(client USES conclave-client)
target_sources(unit-client PRIVATE client/machine_driver.cpp)
conclave_unit_test(recipes USES conclave-client-recipes conclave-testing)
target_sources(unit-recipes PRIVATE recipes/fixture.cpp ${PROJECT_SOURCE_DIR}/test/support/coroutines.cpp)
conclave_compile_coroutines_together(unit-recipes)
