# Programs for tests in other languages.
add_executable(check-history check_history.cpp)
target_link_libraries(check-history PRIVATE conclave-history conclave-warnings)

find_program(CONCLAVE_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)
if(CONCLAVE_PYTHON3)
    add_test(NAME check-history COMMAND
        ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_history_test.py $<TARGET_FILE:check-history>)
    set_tests_properties(check-history PROPERTIES LABELS unit TIMEOUT 300)
endif()

add_test(NAME test-report COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/test_report_test.py)
set_tests_properties(test-report PROPERTIES LABELS unit TIMEOUT 120)
