# The recipes against real servers: the program recipes-integration, which recipes_test.py runs beside a server that it
# starts. The same against conclaved and against Debian's ZooKeeper.

file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_test.cpp)
add_executable(recipes-integration ${sources}
    ${CMAKE_CURRENT_SOURCE_DIR}/../client/fixture.cpp ${CMAKE_CURRENT_SOURCE_DIR}/../client/proxy.cpp
    ${PROJECT_SOURCE_DIR}/test/support/coroutines.cpp)
target_link_libraries(recipes-integration PRIVATE Conclave::recipes conclave-test-main conclave-warnings)

add_executable(recipes-contender contender.cpp turns.cpp)
target_link_libraries(recipes-contender PRIVATE Conclave::recipes conclave-warnings)

add_executable(recipes-partner partner_main.cpp partner.cpp)
target_link_libraries(recipes-partner PRIVATE Conclave::recipes conclave-warnings)

conclave_compile_coroutines_together(recipes-integration recipes-contender recipes-partner)

# conclave_recipes_test(NAME SERVER): SERVER is a program or the word zookeeper
function(conclave_recipes_test name server)
    add_test(NAME ${name} COMMAND ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/recipes_test.py
        ${server} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${CMAKE_CURRENT_BINARY_DIR}/scratch/${name})
    set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
endfunction()

conclave_recipes_test(recipes-conclave $<TARGET_FILE:conclaved>)
conclave_recipes_test(recipes-zookeeper zookeeper)

# conclave_recipes_chaos(NAME SERVER)
function(conclave_recipes_chaos name server)
    add_test(NAME ${name} COMMAND ${CONCLAVE_PYTHON3} -B -W ignore ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py
        ${server} $<TARGET_FILE:recipes-contender>)
    set_tests_properties(${name} PROPERTIES LABELS integration TIMEOUT 600 SKIP_RETURN_CODE 77)
endfunction()

conclave_recipes_chaos(recipes-chaos $<TARGET_FILE:conclaved>)
conclave_recipes_chaos(recipes-chaos-zookeeper zookeeper)
conclave_fresh_test(recipes-chaos-fresh 600 ${CMAKE_CURRENT_SOURCE_DIR}/chaos_test.py
    $<TARGET_FILE:conclaved> $<TARGET_FILE:recipes-contender>)
