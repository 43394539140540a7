# An operator who does not follow the manual.
add_library(conclave-operator-world STATIC alarms.cpp declared_lists.cpp machines.cpp starts.cpp)
target_link_libraries(conclave-operator-world PUBLIC conclave-ensemble-world PRIVATE conclave-startup conclave-warnings)

conclave_simulator(simulate-operator main.cpp conclave-operator-world)
add_test(NAME simulation-operator COMMAND simulate-operator --seeds 100)
add_test(NAME simulation-operator-fresh COMMAND ${fresh} $<TARGET_FILE:simulate-operator> --seeds 100 --from FIRST_SEED)
set_tests_properties(simulation-operator simulation-operator-fresh PROPERTIES LABELS simulation TIMEOUT 600)
