conclave_library(conclave-admin
    FOLDERS http facts members view metrics commands routing keys watch_stream api
    USES conclave-http conclave-network conclave-kv conclave-core conclave-tls conclave-addresses conclave-prometheus conclave-znode-json conclave-asio Boost::headers nlohmann_json::nlohmann_json conclave-runtime)

# Nearly every file here reads the replica and writes JSON; these two headers cost more than the rest of it.
if(CMAKE_UNITY_BUILD)
    set_target_properties(conclave-admin PROPERTIES UNITY_BUILD_MODE GROUP)
    file(GLOB routes routing/*.cpp api/*.cpp keys/*.cpp members/*.cpp)
    file(GLOB others *.cpp facts/*.cpp view/*.cpp commands/*.cpp http/*.cpp metrics/*.cpp watch_stream/*.cpp)
    set_source_files_properties(${routes} PROPERTIES UNITY_GROUP routes)
    set_source_files_properties(${others} PROPERTIES UNITY_GROUP others)
else()
    # A precompiled header holds absolute paths. With this definition ccache does not take that of another checkout.
    string(MD5 checkout ${PROJECT_SOURCE_DIR})
    target_compile_definitions(conclave-admin PRIVATE CONCLAVE_CHECKOUT_${checkout})
    target_precompile_headers(conclave-admin PRIVATE
        ${PROJECT_SOURCE_DIR}/server/ports/admin/view/server_view.hpp <nlohmann/json.hpp> <fmt/format.h>)
    target_compile_options(conclave-admin PRIVATE -fpch-preprocess) # or ccache keeps nothing
endif()

conclave_optimize_for_size(conclave-admin EXCEPT facts/call_observer.cpp) # which sees every call of etcd clients

# The console and the description of the API are compiled in.
set(assets console.html console.css console.js console_members.js console_charts.js console_overview.js console_ensemble.js console_tree.js console_live.js console_sessions.js console_subtree.js console_keys.js console_key_actions.js console_key_totals.js console_kubernetes.js console_differences.js console_leases.js console_why.js console_sizes.js console_tenants.js openapi.json)
list(APPEND assets takeover.html takeover.js)
list(TRANSFORM assets PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/assets/)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)
add_custom_command(OUTPUT ${embedded}
    COMMAND ${CMAKE_COMMAND} "-DOUTPUT=${embedded}" "-DFILES=${assets}" -P ${CMAKE_CURRENT_SOURCE_DIR}/assets/embed.cmake
    DEPENDS ${assets} assets/embed.cmake VERBATIM)
target_sources(conclave-admin PRIVATE ${embedded})
set_source_files_properties(${embedded} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
