# One folder, one target; the arrows are those of docs/architecture.md and scripts/check-layers.py checks them.

# A unity build is for use or for tests, not for changes: one compilation for each module takes half the time of several, as
# most of it is spent on the same headers and templates.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)

# Conclave::testing, the server inside other people's tests, consists of these.
add_subdirectory(core)
add_subdirectory(testing)
if(NOT CONCLAVE_SERVER)
    return()
endif()

add_subdirectory(runtime)
add_subdirectory(ports/http)
add_subdirectory(ports/admin)
add_subdirectory(daemon/startup)
add_subdirectory(daemon)
add_subdirectory(ports/net)
add_subdirectory(ports/etcd)
add_subdirectory(system/ownership)
add_subdirectory(system/resources)
add_subdirectory(disk/pacing)
add_subdirectory(disk/log)
add_subdirectory(disk/store)
add_subdirectory(storage)
add_subdirectory(system/tls)
add_subdirectory(system/addresses)
add_subdirectory(system/sockets)
add_subdirectory(system/prometheus)
add_subdirectory(configuration)
add_subdirectory(ports/sasl)
add_subdirectory(disk/archive)
add_subdirectory(tools/maintenance)
add_subdirectory(tools/remote)
add_subdirectory(tools/preflight)
add_subdirectory(tools/from_etcd)
add_subdirectory(tools/from_zookeeper/import)
add_subdirectory(tools/zookeeper_scripts)
add_subdirectory(daemon/takeover_guard)
add_subdirectory(tools/from_zookeeper/takeover)

add_library(conclave-version STATIC version.cpp)
target_include_directories(conclave-version PUBLIC ${PROJECT_SOURCE_DIR})
conclave_stamp_version(version.cpp)

function(conclave_make_server target)
    conclave_use_jemalloc(${target})
    target_link_libraries(${target} PRIVATE conclave-write-interception)
    # The linker keeps the first copy of each inline function. That must be one from a module that is optimized for speed.
    foreach(module IN ITEMS core replica zookeeper-service etcd-service entries tree rows session zab kv net etcd log store)
        target_sources(${target} PRIVATE $<TARGET_OBJECTS:conclave-${module}>)
    endforeach()
endfunction()

add_subdirectory(daemon/command_line)
add_subdirectory(conclaved_program)
add_subdirectory(tools/commands)
add_subdirectory(etcd_program/directory)
add_subdirectory(etcd_program)

conclave_program(conclaved main.cpp)
target_link_libraries(conclaved PRIVATE conclave-conclaved-program)
conclave_make_server(conclaved)

if(CONCLAVE_INSTALL)
    conclave_install_server()
endif()
