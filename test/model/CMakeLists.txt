# Protocols checked before they are coded. See README.md.
add_test(NAME model-reconfiguration COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check.sh)
set_tests_properties(model-reconfiguration PROPERTIES LABELS model TIMEOUT 1800 SKIP_RETURN_CODE 77)
conclave_computing_tests(model-reconfiguration)
