# Whole ensembles: every server is a real replica.
file(GLOB world_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
list(FILTER world_sources EXCLUDE REGEX "/(main|gate)\\.cpp$")
add_library(conclave-ensemble-world STATIC ${world_sources} ../seed_runner.cpp ../core/record_log.cpp)
target_link_libraries(conclave-ensemble-world PUBLIC conclave-test-support conclave-history PRIVATE conclave-warnings)

# Add each new seed that fails.
set(failed_seeds 1007254017 1700000820 1800000013 1800000736 1800000842)

conclave_simulator(simulate-ensemble main.cpp conclave-ensemble-world)
add_test(NAME simulation-ensemble-quick COMMAND simulate-ensemble --from 2 --seeds 10)
add_test(NAME simulation-ensemble COMMAND simulate-ensemble --seeds 40)
add_test(NAME simulation-ensemble-failed COMMAND sh -ec "for seed; do \"$0\" --seed $seed; done"
    $<TARGET_FILE:simulate-ensemble> ${failed_seeds})
add_test(NAME simulation-ensemble-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-ensemble> --seeds 20 --from FIRST_SEED)
add_test(NAME simulation-tenants COMMAND simulate-ensemble --tenants --from 2 --seeds 20)
add_test(NAME simulation-tenants-liveness COMMAND simulate-ensemble --tenants --liveness --seeds 20)
add_test(NAME simulation-tenants-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-ensemble> --tenants --seeds 40 --from FIRST_SEED)
add_test(NAME simulation-liveness COMMAND simulate-ensemble --liveness --seeds 60)
add_test(NAME simulation-liveness-many COMMAND simulate-ensemble --liveness --seeds 2000 -j 2)
set_tests_properties(simulation-liveness-many PROPERTIES LABELS simulation TIMEOUT 3600)
set_tests_properties(simulation-ensemble simulation-ensemble-quick simulation-ensemble-failed simulation-ensemble-fresh
    simulation-liveness simulation-tenants simulation-tenants-liveness simulation-tenants-fresh PROPERTIES LABELS simulation TIMEOUT 900)

# The same world around replicas with known faults, each of which must be noticed.
file(GLOB_RECURSE replica_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/server/core/*.cpp)
list(FILTER replica_sources EXCLUDE REGEX "/server/core/(rows|zookeeper/tree)/")
list(APPEND replica_sources ${PROJECT_SOURCE_DIR}/server/storage/storage_space.cpp)
conclave_simulator(simulate-ensemble-gate gate.cpp "conclave-fairness-world;conclave-operator-world;conclave-strain-world")
conclave_link_mutants(simulate-ensemble-gate replica ${replica_sources})
add_test(NAME simulation-ensemble-gate COMMAND simulate-ensemble-gate --quick --budget 300)
set_tests_properties(simulation-ensemble-gate PROPERTIES LABELS simulation TIMEOUT 900)
conclave_computing_tests(simulation-ensemble simulation-ensemble-fresh simulation-ensemble-gate simulation-liveness
    simulation-liveness-many simulation-tenants simulation-tenants-liveness simulation-tenants-fresh)
