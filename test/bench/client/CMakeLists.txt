# Conclave's client library beside the C client, on one connection: docs/performance.md.

find_path(ZOOKEEPER_C_INCLUDE_DIR zookeeper/zookeeper.h)
find_library(ZOOKEEPER_C_LIBRARY zookeeper_mt)

if(ZOOKEEPER_C_INCLUDE_DIR AND ZOOKEEPER_C_LIBRARY)
    add_executable(bench-client main.cpp conclave_load.cpp c_client_load.cpp)
    target_link_libraries(bench-client PRIVATE Conclave::client ${ZOOKEEPER_C_LIBRARY} fmt::fmt conclave-warnings)
endif()

add_executable(bench-recipes recipes.cpp lock_bench.cpp tree_cache_bench.cpp)
target_link_libraries(bench-recipes PRIVATE Conclave::recipes fmt::fmt conclave-warnings)
set_target_properties(bench-recipes PROPERTIES UNITY_BUILD OFF)
# As in the coordinator: g++ mistakes the allocation of Asio's coroutine frames.
target_compile_options(bench-recipes PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
