# ZooKeeper's scripts, and the program that three of them call. Debian's package zookeeper has the scripts in the same place.
conclave_library(conclave-zookeeper-scripts
    USES conclave-common
    PRIVATE_USES conclave-zookeeper-import nlohmann_json::nlohmann_json ZLIB::ZLIB fmt::fmt)

conclave_program(zookeeper-files program/main.cpp)
target_link_libraries(zookeeper-files PRIVATE conclave-zookeeper-scripts)
install(TARGETS zookeeper-files RUNTIME DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/conclave COMPONENT zookeeper
    OPTIONAL)
install(DIRECTORY scripts/ DESTINATION share/zookeeper/bin COMPONENT zookeeper USE_SOURCE_PERMISSIONS)
