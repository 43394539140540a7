# Install rules of the server. Those of the client library are in client/package.

include(GNUInstallDirs)

# conclave_install_if_built(FILE...)
# `cmake --install` without a component installs what has been built: if a FILE is missing, it skips the install rules of
# the current folder that follow. With a component, a missing file remains an error.
function(conclave_install_if_built)
    list(JOIN ARGN "\" \"" files)
    install(CODE "
        foreach(file IN ITEMS \"${files}\")
            if(NOT EXISTS \"\${file}\")
                message(STATUS \"Not installed, as it has not been built: \${file}\")
                return()
            endif()
        endforeach()")
endfunction()

# conclave_install_server()
# The component `server`. Samples go to share/: an operator's own files in /etc are never written over.
function(conclave_install_server)
    conclave_install_if_built($<TARGET_FILE:conclaved>)
    install(TARGETS conclaved RUNTIME COMPONENT server)
    install(FILES
        ${PROJECT_SOURCE_DIR}/conf/conclave.cfg
        ${PROJECT_SOURCE_DIR}/conf/helm/conclave/files/grafana-dashboard.json
        ${PROJECT_SOURCE_DIR}/conf/helm/conclave/files/prometheus-alerts.yml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/conclave COMPONENT server)
    foreach(unit IN ITEMS conclave.service conclave-backup.service conclave-backup.timer)
        install(FILES ${PROJECT_SOURCE_DIR}/conf/${unit} DESTINATION lib/systemd/system COMPONENT server)
    endforeach()
    # The configuration file, the unit and messages refer to these pages.
    foreach(page IN ITEMS README CHANGELOG CONTRIBUTING SECURITY)
        install(FILES ${PROJECT_SOURCE_DIR}/${page}.md TYPE DOC COMPONENT server)
    endforeach()
    install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs TYPE DOC COMPONENT server PATTERN "*.in" EXCLUDE)
endfunction()
