# Catch2's main is compiled once, without debug information: it is the slowest file of the tree.
add_library(conclave-test-main STATIC source_tree.cpp)
find_package(Catch2 3 QUIET)
if(Catch2_FOUND)
    target_include_directories(conclave-test-main SYSTEM PUBLIC catch2_3)
    target_link_libraries(conclave-test-main PUBLIC Catch2::Catch2WithMain)
else()
    target_sources(conclave-test-main PRIVATE test_main.cpp)
endif()
target_compile_options(conclave-test-main PRIVATE -g0)
# Without a handler around each assertion, tests compile a tenth sooner. An exception still fails its test case, and ends it.
target_compile_definitions(conclave-test-main PUBLIC CATCH_CONFIG_FAST_COMPILE)
target_include_directories(conclave-test-main PRIVATE ${PROJECT_SOURCE_DIR})
set_source_files_properties(source_tree.cpp PROPERTIES COMPILE_DEFINITIONS CONCLAVE_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# Fakes shared by unit tests and the simulator: a file system that forgets, a checkpoint store in memory.
file(GLOB support_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
list(FILTER support_sources EXCLUDE REGEX "(test_main|source_tree|coroutines).cpp$") # who needs coroutines names them
add_library(conclave-test-support STATIC ${support_sources})
target_include_directories(conclave-test-support PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(conclave-test-support PUBLIC conclave-log conclave-core OpenSSL::Crypto PRIVATE conclave-warnings)
