# One folder, one target; the arrows are those of docs/architecture.md and scripts/check-layers.py checks them.

# A unity build is for use or for tests, not for changes: one compilation for each module takes half the time of several, as
# most of it is spent on the same headers and templates.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

# Conclave::testing, the server inside other people's tests, consists of these.
add_subdirectory(zab)
add_subdirectory(rows)
add_subdirectory(tree)
add_subdirectory(kv)
add_subdirectory(session)
add_subdirectory(replica)
add_subdirectory(testing)
if(NOT CONCLAVE_SERVER)
    return()
endif()

add_subdirectory(admin)
add_subdirectory(daemon)
add_subdirectory(net)
add_subdirectory(etcd)
add_subdirectory(ownership)
add_subdirectory(log)
add_subdirectory(store)
add_subdirectory(tls)
add_subdirectory(addresses)
add_subdirectory(configuration)
add_subdirectory(sasl)
add_subdirectory(archive)
add_subdirectory(maintenance)
add_subdirectory(migration)
add_subdirectory(zookeeper)
add_subdirectory(fence)
add_subdirectory(takeover)

add_library(conclave-version STATIC version.cpp)
target_include_directories(conclave-version PUBLIC ${PROJECT_SOURCE_DIR})
conclave_stamp_version(version.cpp)

add_subdirectory(command_line)
add_subdirectory(commands)

add_executable(conclaved main.cpp)
target_link_libraries(conclaved PRIVATE conclave-daemon conclave-command-line conclave-fence conclave-version conclave-warnings)
conclave_use_jemalloc(conclaved)
# The linker keeps the first copy of each inline function. That must be one from a module that is optimized for speed.
foreach(module IN ITEMS replica tree rows session zab kv net etcd log store)
    target_sources(conclaved PRIVATE $<TARGET_OBJECTS:conclave-${module}>)
endforeach()

if(CONCLAVE_INSTALL)
    conclave_install_server()
endif()
