# The client library against real servers: the program client-integration, which client_test.py runs beside a server
# that it starts. The same against conclaved and against Debian's ZooKeeper.

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
add_executable(client-integration ${sources} ${PROJECT_SOURCE_DIR}/test/support/coroutines.cpp)
conclave_compile_coroutines_together(client-integration)
target_link_libraries(client-integration PRIVATE Conclave::client conclave-test-main conclave-warnings)

# conclave_client_test(NAME SERVER): SERVER is a program or the word zookeeper
function(conclave_client_test name server)
    add_test(NAME ${name} COMMAND ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/client_test.py
        ${server} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${CMAKE_CURRENT_BINARY_DIR}/scratch/${name})
    set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
endfunction()

conclave_client_test(client-conclave $<TARGET_FILE:conclaved>)
conclave_client_test(client-zookeeper zookeeper)
