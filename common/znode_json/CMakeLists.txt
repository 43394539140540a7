# For the programs only: the client library needs no JSON.
conclave_library(conclave-znode-json USES conclave-common nlohmann_json::nlohmann_json)
