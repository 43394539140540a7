# The command `conclave`. The library holds everything but `main`, so that tests can reach it.

file(GLOB command_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/cert/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/commands/*.cpp
    ${CMAKE_CURRENT_SOURCE_DIR}/copy/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/job/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/keys/*.cpp)

conclave_library(conclave-shell
    USES Conclave::client Conclave::recipes conclave-network conclave-znode-json fmt::fmt
    PRIVATE_USES conclave-authority conclave-files CLI11::CLI11 nlohmann_json::nlohmann_json LIBEDIT)
target_sources(conclave-shell PRIVATE ${command_sources})
# Small files with costly headers: together they compile in a fifth of the time, in every preset.
set_target_properties(conclave-shell PROPERTIES UNITY_BUILD ON)
if(CMAKE_UNITY_BUILD)
    set_target_properties(conclave-shell PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
endif()
# Some files have a type json. The output format of that name would shadow it, if it were declared later.
set_target_properties(conclave-shell PROPERTIES UNITY_BUILD_CODE_BEFORE_INCLUDE "#include \"client/shell/format.hpp\"")
# It takes the files that are put together for headers, in which names without linkage would be a mistake.
target_compile_options(conclave-shell PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
conclave_stamp_version(version.cpp)

conclave_program(conclave program/main.cpp)
target_link_libraries(conclave PRIVATE conclave-shell)
if(TARGET conclaved-tools)
    add_dependencies(conclave conclaved-tools) # `conclave backup` and others run it
endif()
if(CONCLAVE_INSTALL)
    conclave_install_if_built($<TARGET_FILE:conclave>)
    install(TARGETS conclave RUNTIME COMPONENT shell)
endif()
