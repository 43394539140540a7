# The Debian packages, made from the programs of this build, and the files for containers.

find_program(CONCLAVE_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)

if(CONCLAVE_PYTHON3 AND TARGET conclave AND NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
    add_test(NAME packages COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/packages_test.py
        ${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/scratch)
    set_tests_properties(packages PROPERTIES LABELS integration FIXTURES_SETUP packages TIMEOUT 600 SKIP_RETURN_CODE 77
        COST 100)
endif()
if(CONCLAVE_PYTHON3 AND TARGET conclaved)
    add_test(NAME containers COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/containers_test.py
        $<TARGET_FILE:conclaved>)
    add_test(NAME service COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/service_test.py
        $<TARGET_FILE:conclaved> $<TARGET_FILE:conclaved-tools>)
    set_tests_properties(containers service PROPERTIES LABELS integration TIMEOUT 60 SKIP_RETURN_CODE 77)
endif()
