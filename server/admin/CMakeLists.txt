conclave_library(conclave-admin
    FOLDERS api commands http keys members metrics watch_stream
    USES conclave-kv conclave-replica conclave-tls conclave-addresses conclave-asio conclave-beast Boost::headers nlohmann_json::nlohmann_json Threads::Threads)

# Nearly every file here reads the replica and writes JSON; these two headers cost more than the rest of it.
# A precompiled header holds absolute paths. With this definition ccache does not take that of another checkout.
string(MD5 checkout ${PROJECT_SOURCE_DIR})
target_compile_definitions(conclave-admin PRIVATE CONCLAVE_CHECKOUT_${checkout})
target_precompile_headers(conclave-admin PRIVATE
    ${PROJECT_SOURCE_DIR}/server/admin/server_view.hpp <nlohmann/json.hpp> <fmt/format.h>)
target_compile_options(conclave-admin PRIVATE -fpch-preprocess) # or ccache keeps nothing

# The console and the description of the API are compiled in.
set(assets console.html console.css console.js console_members.js console_charts.js console_overview.js console_ensemble.js console_tree.js console_live.js console_sessions.js console_subtree.js console_keys.js console_differences.js console_leases.js console_why.js openapi.json)
list(APPEND assets takeover.html takeover.js)
list(TRANSFORM assets PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/assets/)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/assets.cpp)
add_custom_command(OUTPUT ${embedded}
    COMMAND ${CMAKE_COMMAND} "-DOUTPUT=${embedded}" "-DFILES=${assets}" -P ${CMAKE_CURRENT_SOURCE_DIR}/assets/embed.cmake
    DEPENDS ${assets} assets/embed.cmake VERBATIM)
target_sources(conclave-admin PRIVATE ${embedded})
conclave_compile_alone(api/backup_routes.cpp commands/commands.cpp)
