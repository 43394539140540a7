conclave_library(conclave-client-recipes USES conclave-common conclave-client)
add_library(Conclave::recipes ALIAS conclave-client-recipes)
conclave_public_headers(conclave-client-recipes)
# Only service_json.cpp uses it, so programs that link the library need not have it.
target_link_libraries(conclave-client-recipes PRIVATE $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
# Each file costs more for Asio's headers than for its own lines, so they are compiled some at a time.
set_target_properties(conclave-client-recipes PROPERTIES UNITY_BUILD ON)
