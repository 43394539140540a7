# Whole ensembles: every server is a real replica. The core is compiled once more here,
# optimised whatever the preset says, because a debug build would see a fraction of the seeds in the same time, and with
# known faults that the gate can switch on.
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize")
    string(REGEX MATCH "-g[0-9]?" debug_information "${CMAKE_CXX_FLAGS_DEBUG}")
    set(CMAKE_CXX_FLAGS_DEBUG "-O1 ${debug_information}")
endif()

file(GLOB_RECURSE replica_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/server/core/*.cpp)
list(FILTER replica_sources EXCLUDE REGEX "/server/core/(rows|zookeeper/tree)/")
conclave_apply_mutants(replica replica_sources)
add_library(conclave-ensemble-replica STATIC
    ${replica_sources}
    ${PROJECT_SOURCE_DIR}/test/support/memory_tables.cpp ${PROJECT_SOURCE_DIR}/test/support/wire_client.cpp)
set_target_properties(conclave-ensemble-replica PROPERTIES UNITY_BUILD_BATCH_SIZE 80)
target_include_directories(conclave-ensemble-replica PUBLIC ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(conclave-ensemble-replica PUBLIC conclave-tree conclave-common PRIVATE XXHASH)

file(GLOB world_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
list(FILTER world_sources EXCLUDE REGEX "/(main|gate)\\.cpp$")
add_library(conclave-ensemble-world STATIC ${world_sources} ../seed_runner.cpp ../core/record_log.cpp)
target_link_libraries(conclave-ensemble-world PUBLIC conclave-ensemble-replica conclave-history PRIVATE conclave-warnings)

add_executable(simulate-ensemble main.cpp)
target_link_libraries(simulate-ensemble PRIVATE conclave-ensemble-world conclave-warnings)
conclave_use_jemalloc(simulate-ensemble)
add_test(NAME simulation-ensemble COMMAND simulate-ensemble --seeds 40)
add_test(NAME simulation-ensemble-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-ensemble> 20)
set_tests_properties(simulation-ensemble simulation-ensemble-fresh PROPERTIES LABELS simulation TIMEOUT 900)

# The same world around replicas with known faults, each of which must be noticed.
add_executable(simulate-ensemble-gate gate.cpp)
target_link_libraries(simulate-ensemble-gate PRIVATE conclave-fairness-world conclave-warnings)
conclave_use_jemalloc(simulate-ensemble-gate)
add_test(NAME simulation-ensemble-gate COMMAND simulate-ensemble-gate --quick --budget 300)
set_tests_properties(simulation-ensemble-gate PROPERTIES LABELS simulation TIMEOUT 900)
conclave_computing_tests(simulation-ensemble simulation-ensemble-fresh simulation-ensemble-gate)
