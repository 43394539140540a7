# scripts/build-releases.sh names this file in CMAKE_PROJECT_INCLUDE. It joins the modules of an earlier release, whose sources
# stay as they are.
include_guard(GLOBAL)
include(${CMAKE_CURRENT_LIST_DIR}/ConclaveJoinedModules.cmake)

function(conclave_join_release_0.1.0)
    conclave_keep_apart(net resolve.cpp)
    conclave_keep_apart(admin process_info.cpp why_routes.cpp write_routes.cpp)
    conclave_keep_apart(configuration replace_file.cpp)
    conclave_keep_apart(maintenance founding.cpp history_archive.cpp restore_record.cpp zookeeper_export.cpp zookeeper_log.cpp
        zookeeper_snapshot.cpp)
    conclave_join_modules(server log store configuration zab tree session replica addresses tls net admin)
    conclave_join_modules(tools maintenance)
    conclave_join_modules(client client client-recipes shell)
endfunction()

function(conclave_join_release_0.2.0)
    conclave_keep_apart(admin commands/commands.cpp)
    conclave_keep_apart(commands admin_client.cpp)
    conclave_keep_apart(shell words.cpp)
    conclave_join_modules(disk ownership log store fence)
    conclave_join_modules(server configuration zab rows tree kv session replica addresses tls net etcd admin archive
        sasl daemon command-line)
    conclave_join_modules(tools maintenance migration takeover commands)
    conclave_join_modules(client client client-recipes shell)
endfunction()

cmake_language(DEFER CALL conclave_join_release_${CONCLAVE_RELEASE})
