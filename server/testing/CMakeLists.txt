conclave_library(conclave-testing
    USES conclave-common conclave-replica conclave-session conclave-tree conclave-kv $<BUILD_INTERFACE:conclave-core>
        conclave-client-asio Boost::headers Threads::Threads)
add_library(Conclave::testing ALIAS conclave-testing)
conclave_public_headers(conclave-testing)

# Makefiles name the installed archives one by one, so modules that are newer than those names have no archive.
foreach(module IN ITEMS core zookeeper-service etcd-service entries tenants)
    target_sources(conclave-testing PRIVATE $<TARGET_OBJECTS:conclave-${module}>)
endforeach()
