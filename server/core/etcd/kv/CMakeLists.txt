conclave_library(conclave-kv FOLDERS messages state watch USES conclave-common conclave-rows PRIVATE_USES XXHASH)

conclave_compile_alone(state/wide_hash.cpp)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    set_source_files_properties(state/wide_hash.cpp PROPERTIES COMPILE_OPTIONS -mavx2)
endif()
