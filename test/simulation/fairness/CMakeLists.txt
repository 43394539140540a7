# Greedy clients beside polite ones, on servers whose work takes simulated time. It uses the ensemble's copy of the core.
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "sanitize")
    string(REGEX MATCH "-g[0-9]?" debug_information "${CMAKE_CXX_FLAGS_DEBUG}")
    set(CMAKE_CXX_FLAGS_DEBUG "-O1 ${debug_information}")
endif()

add_library(conclave-fairness-world STATIC busy_servers.cpp loads.cpp trial.cpp)
target_link_libraries(conclave-fairness-world PUBLIC conclave-ensemble-world PRIVATE conclave-warnings)

add_executable(simulate-fairness main.cpp)
target_link_libraries(simulate-fairness PRIVATE conclave-fairness-world conclave-warnings)
add_test(NAME simulation-fairness COMMAND simulate-fairness --seeds 20)
add_test(NAME simulation-fairness-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-fairness> 10)
set_tests_properties(simulation-fairness simulation-fairness-fresh PROPERTIES LABELS simulation TIMEOUT 600)
conclave_computing_tests(simulation-fairness simulation-fairness-fresh)
