# A whole server with its clients and a disk that forgets, in one thread under one seed.
add_executable(simulate main.cpp world.cpp client.cpp model.cpp)
target_link_libraries(simulate PRIVATE conclave-core conclave-log conclave-test-support conclave-warnings)
add_test(NAME simulation COMMAND simulate --seeds 200)
set_tests_properties(simulation PROPERTIES LABELS simulation TIMEOUT 600)

# Seeds that no run has seen before, beside the fixed ones.
set(fresh ${CMAKE_CURRENT_SOURCE_DIR}/fresh.sh)
add_test(NAME simulation-fresh COMMAND ${fresh} $<TARGET_FILE:simulate> 100)
set_tests_properties(simulation-fresh PROPERTIES LABELS simulation TIMEOUT 600)
conclave_computing_tests(simulation simulation-fresh)

set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON) # these have their own optimization
add_subdirectory(mutants)
add_subdirectory(core)
add_subdirectory(ensemble)
add_subdirectory(fairness)
