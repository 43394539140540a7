# The Debian packages, made from the programs of this build, and the files for containers.

find_program(CONCLAVE_PYTHON3 NAMES python3 PATHS /usr/bin NO_DEFAULT_PATH)

if(CONCLAVE_PYTHON3 AND TARGET conclave AND NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
    add_test(NAME packages COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/packages_test.py
        ${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/scratch)
    set_tests_properties(packages PROPERTIES LABELS integration FIXTURES_SETUP packages TIMEOUT 600 SKIP_RETURN_CODE 77
        COST 100)

    # With the flags of this build, ccache has all objects. Their relative paths must be the same too.
    set(portable ${CMAKE_BINARY_DIR}-portable)
    conclave_background_test(archive-build integration sh -ec [[
        "$0" --preset portable -B "$1" "$2" "$3" "$4" >/dev/null
        "$0" --build "$1" --target conclaved conclaved-tools conclave etcd zookeeper-files]]
        ${CMAKE_COMMAND} ${portable} -DCMAKE_BUILD_TYPE=${CMAKE_BUILD_TYPE} -DCONCLAVE_QUICK_BUILD=${CONCLAVE_QUICK_BUILD}
        -DCMAKE_CXX_FLAGS_RELWITHDEBINFO=$CACHE{CMAKE_CXX_FLAGS_RELWITHDEBINFO})
    set_tests_properties(archive-build PROPERTIES WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} FIXTURES_SETUP archive)
    add_test(NAME archive COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/archive_test.py ${portable})
    set_tests_properties(archive PROPERTIES LABELS "integration;full" FIXTURES_REQUIRED archive TIMEOUT 600 SKIP_RETURN_CODE 77)

    conclave_background_test(debian-13 system ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/debian_13_test.py
        ${CMAKE_CURRENT_BINARY_DIR}/scratch/packages)
    add_test(NAME systemd COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/systemd_test.py
        ${CMAKE_CURRENT_BINARY_DIR}/scratch/packages)
    set_tests_properties(systemd PROPERTIES LABELS system TIMEOUT 1200)
    set_tests_properties(debian-13 systemd PROPERTIES FIXTURES_REQUIRED packages SKIP_RETURN_CODE 77)
endif()
if(CONCLAVE_PYTHON3 AND TARGET conclaved)
    add_test(NAME containers COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/containers_test.py
        $<TARGET_FILE:conclaved>)
    add_test(NAME service COMMAND ${CONCLAVE_PYTHON3} -B ${CMAKE_CURRENT_SOURCE_DIR}/service_test.py
        $<TARGET_FILE:conclaved> $<TARGET_FILE:conclaved-tools>)
    set_tests_properties(containers service PROPERTIES LABELS integration TIMEOUT 60 SKIP_RETURN_CODE 77)
endif()
