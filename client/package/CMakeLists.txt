# The component `client` of `cmake --install`: headers, archives, examples, and the files with which CMake and pkg-config
# find them. It contains Conclave::testing too, and with it some targets of the server.

include(CMakePackageConfigHelpers)

set(targets conclave-common conclave-client-asio conclave-client-asio-ssl conclave-client conclave-client-recipes
    conclave-coordinator conclave-testing conclave-replica conclave-session conclave-tree conclave-kv conclave-rows conclave-zab
    conclave-access)
set_target_properties(conclave-common PROPERTIES EXPORT_NAME common)
set_target_properties(conclave-client-asio PROPERTIES EXPORT_NAME asio)
set_target_properties(conclave-client-asio-ssl PROPERTIES EXPORT_NAME asio-ssl)
set_target_properties(conclave-client PROPERTIES EXPORT_NAME client)
set_target_properties(conclave-client-recipes PROPERTIES EXPORT_NAME recipes)
set_target_properties(conclave-coordinator PROPERTIES EXPORT_NAME coordinator-static)
set_target_properties(conclave-testing PROPERTIES EXPORT_NAME testing)

set(libraries ${targets})
if(TARGET conclave-shared)
    list(APPEND libraries conclave-shared)
endif()
add_custom_target(client-package)
add_dependencies(client-package ${libraries})
list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE archives)
conclave_install_if_built(${archives})

# The programs of this repository need only some of the archives. The installation compiles the others.
list(JOIN archives "\" \"" archives)
install(CODE "
    foreach(archive IN ITEMS \"${archives}\")
        if(NOT EXISTS \"\${archive}\")
            set(build ${CMAKE_COMMAND} --build \"${PROJECT_BINARY_DIR}\" --target client-package)
            # With sudo, the build folder would get files that its owner cannot replace.
            execute_process(COMMAND test -O \"${PROJECT_BINARY_DIR}\" RESULT_VARIABLE is_not_ours)
            if(is_not_ours)
                list(JOIN build \" \" build)
                message(FATAL_ERROR \"The client library has not been built. First run, as the owner of that folder: \${build}\")
            endif()
            message(STATUS \"Building the missing parts of the client library\")
            execute_process(COMMAND \${build} COMMAND_ERROR_IS_FATAL ANY)
            break()
        endif()
    endforeach()"
    COMPONENT client)

install(TARGETS ${targets} EXPORT ConclaveTargets ARCHIVE COMPONENT client FILE_SET HEADERS COMPONENT client)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/client/examples DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT client
    PATTERN ".*" EXCLUDE)

# -- for CMake ------------------------------------------------------------------------------------

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/Conclave)
install(EXPORT ConclaveTargets NAMESPACE Conclave:: DESTINATION ${package_dir} COMPONENT client)
# The shared library has a file of its own, because it needs none of the other packages.
if(TARGET conclave-shared)
    set_target_properties(conclave-shared PROPERTIES EXPORT_NAME coordinator)
    install(TARGETS conclave-shared EXPORT ConclaveShared LIBRARY COMPONENT client INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
    install(EXPORT ConclaveShared NAMESPACE Conclave:: DESTINATION ${package_dir} COMPONENT client)
endif()
configure_package_config_file(ConclaveConfig.cmake.in ConclaveConfig.cmake INSTALL_DESTINATION ${package_dir})
# A documented call breaks only with an upgrade step (docs/stability.md), so a later version is accepted.
write_basic_package_version_file(ConclaveConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ConclaveConfig.cmake ${CMAKE_CURRENT_BINARY_DIR}/ConclaveConfigVersion.cmake
    DESTINATION ${package_dir} COMPONENT client)

# -- for pkg-config -------------------------------------------------------------------------------

# From where the file is, not from the prefix of now: `cmake --install` may be given another one.
file(RELATIVE_PATH CONCLAVE_PREFIX_FROM_PKGCONFIG ${CMAKE_INSTALL_FULL_LIBDIR}/pkgconfig ${CMAKE_INSTALL_PREFIX})
string(REGEX REPLACE "/$" "" CONCLAVE_PREFIX_FROM_PKGCONFIG ${CONCLAVE_PREFIX_FROM_PKGCONFIG})
file(RELATIVE_PATH CONCLAVE_LIBDIR_FROM_PREFIX ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_LIBDIR})
file(RELATIVE_PATH CONCLAVE_INCLUDEDIR_FROM_PREFIX ${CMAKE_INSTALL_PREFIX} ${CMAKE_INSTALL_FULL_INCLUDEDIR})
foreach(name IN ITEMS conclave conclave-client)
    configure_file(${name}.pc.in ${name}.pc @ONLY)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name}.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT client)
endforeach()
