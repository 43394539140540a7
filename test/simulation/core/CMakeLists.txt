# The replication core of a whole ensemble under faults, millions of events per run. Its sources are compiled once more
# here, optimised whatever the preset says: a debug build would see a tenth of the seeds in the same time.
# The copy has known faults, which only the gate switches on.
file(GLOB core_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/server/core/zab/*.cpp)
conclave_apply_mutants(zab core_sources)
add_library(conclave-core-world STATIC world.cpp world_faults.cpp world_network.cpp world_plan.cpp world_servers.cpp
    world_trace.cpp oracle.cpp disk.cpp record_log.cpp ${core_sources})
target_compile_options(conclave-core-world PRIVATE -O2)
target_include_directories(conclave-core-world PUBLIC ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_BINARY_DIR})
target_link_libraries(conclave-core-world PUBLIC conclave-common PRIVATE XXHASH conclave-warnings)

function(conclave_core_simulation name)
    add_executable(${name} ${ARGN})
    target_compile_options(${name} PRIVATE -O2)
    target_link_libraries(${name} PRIVATE conclave-core-world XXHASH conclave-warnings)
    conclave_use_jemalloc(${name})
endfunction()

conclave_core_simulation(simulate-core main.cpp)
add_test(NAME simulation-core COMMAND simulate-core --seeds 300)
add_test(NAME simulation-core-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-core> 100)
set_tests_properties(simulation-core simulation-core-fresh PROPERTIES LABELS simulation TIMEOUT 600)

# The same world around a core with known faults, each of which must be noticed.
conclave_core_simulation(simulate-gate gate.cpp)
add_test(NAME simulation-gate COMMAND simulate-gate --quick --budget 1000)
set_tests_properties(simulation-gate PROPERTIES LABELS simulation TIMEOUT 600)
conclave_computing_tests(simulation-core simulation-core-fresh simulation-gate)
