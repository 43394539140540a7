# The core and common/ once more, with a call to the meter in each basic block.
file(GLOB_RECURSE metered_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/server/core/*.cpp)
file(GLOB common_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/common/src/*.cpp)
add_library(conclave-metered-core OBJECT EXCLUDE_FROM_ALL ${metered_sources} ${common_sources} ../support/memory_tables.cpp)
set_target_properties(conclave-metered-core PROPERTIES UNITY_BUILD_BATCH_SIZE 40)
target_include_directories(conclave-metered-core PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_options(conclave-metered-core PRIVATE -O2 -g0 -U_FORTIFY_SOURCE -fsanitize-coverage=trace-pc)
target_link_libraries(conclave-metered-core PUBLIC conclave-common PRIVATE OpenSSL::Crypto XXHASH)

add_executable(search-costly-input EXCLUDE_FROM_ALL
    main.cpp meter.cpp play_keys.cpp play_znodes.cpp scenario.cpp stage.cpp ../support/wire_client.cpp
    $<TARGET_OBJECTS:conclave-metered-core>)
set_source_files_properties(meter.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS -O2)
target_include_directories(search-costly-input PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(search-costly-input PRIVATE conclave-common OpenSSL::Crypto XXHASH conclave-warnings)
foreach(name memcpy memmove memset memcmp _ZSt11_Hash_bytesPKvmm XXH3_64bits XXH3_64bits_withSeed XXH3_128bits
    XXH3_128bits_withSeed)
    target_link_options(search-costly-input PRIVATE LINKER:--wrap=${name})
endforeach()

add_test(NAME search-costly-input
    COMMAND search-costly-input --scenarios ${CMAKE_CURRENT_SOURCE_DIR}/scenarios.txt --tries 80)
set_tests_properties(search-costly-input PROPERTIES LABELS simulation TIMEOUT 1800)
conclave_computing_tests(search-costly-input)
