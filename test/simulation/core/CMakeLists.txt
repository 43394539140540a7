# The replication core of a whole ensemble under faults, millions of events per run.
add_library(conclave-core-world STATIC world.cpp world_faults.cpp world_network.cpp world_plan.cpp world_servers.cpp
    world_trace.cpp oracle.cpp disk.cpp record_log.cpp)
target_link_libraries(conclave-core-world PUBLIC conclave-zab XXHASH PRIVATE conclave-warnings)

conclave_simulator(simulate-core main.cpp conclave-core-world)
add_test(NAME simulation-core COMMAND simulate-core --seeds 300)
add_test(NAME simulation-core-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-core> --seeds 100 --from FIRST_SEED)
set_tests_properties(simulation-core simulation-core-fresh PROPERTIES LABELS simulation TIMEOUT 600)

# The same world around a core with known faults, each of which must be noticed.
file(GLOB core_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/server/core/zab/*.cpp)
conclave_simulator(simulate-gate gate.cpp conclave-core-world)
conclave_link_mutants(simulate-gate zab ${core_sources})
add_test(NAME simulation-gate COMMAND simulate-gate --quick --budget 1000)
set_tests_properties(simulation-gate PROPERTIES LABELS simulation TIMEOUT 600)
conclave_computing_tests(simulation-core simulation-core-fresh simulation-gate)
