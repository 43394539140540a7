# Greedy clients beside polite ones, on servers whose work takes simulated time.
add_library(conclave-fairness-world STATIC busy_servers.cpp loads.cpp trial.cpp)
target_link_libraries(conclave-fairness-world PUBLIC conclave-ensemble-world PRIVATE conclave-warnings)

# Add each new seed that fails.
set(failed_seeds 1005 1243 85595178008)

conclave_simulator(simulate-fairness main.cpp conclave-fairness-world)
add_test(NAME simulation-fairness COMMAND simulate-fairness --seeds 20)
add_test(NAME simulation-fairness-failed COMMAND sh -ec "for seed; do \"$0\" --seeds 1 --from $seed; done"
    $<TARGET_FILE:simulate-fairness> ${failed_seeds})
add_test(NAME simulation-fairness-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-fairness> --seeds 10 --from FIRST_SEED)
set_tests_properties(simulation-fairness simulation-fairness-failed simulation-fairness-fresh
    PROPERTIES LABELS simulation TIMEOUT 600)
conclave_computing_tests(simulation-fairness simulation-fairness-failed simulation-fairness-fresh)
