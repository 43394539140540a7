# Precompiles the system headers that nearly every file includes, which saves a second for each compilation. Debug builds with
# g++ name this file in CMAKE_PROJECT_INCLUDE. For a target with other macros, g++ reads the text.
# A target with another -O must set DISABLE_PRECOMPILE_HEADERS: g++ 12 accepts the header there, and then crashes.
#
# With target_precompile_headers, checkouts could not share ccache's results: no two precompiled headers are equal. Here ccache
# reads the file .sum in their place (CCACHE_PCH_EXTSUM).

function(conclave_precompile_common_headers)
    set(lines algorithm array atomic charconv chrono condition_variable deque filesystem fstream functional future list map
        memory mutex optional random ranges set span sstream string thread unordered_map unordered_set variant vector
        fmt/format.h)
    list(TRANSFORM lines REPLACE "(.+)" "#include <\\1>\n")
    set(folder ${CMAKE_BINARY_DIR}/common-headers)
    file(WRITE ${folder}/all.hpp ${lines})

    # -Wpedantic changes a predefined macro.
    separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_DEBUG} -std=c++20 -Wpedantic -DFMT_SHARED")
    execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} -E -P -dD ${folder}/all.hpp
        OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
    string(SHA1 sum "${flags} ${text}")

    # An upgrade of the headers changes this name, so that everything is compiled again.
    set(header ${folder}/${sum}.hpp)
    if(NOT EXISTS ${header}.gch.sum)
        file(WRITE ${header} ${lines})
        execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${flags} ${header} -o ${header}.gch COMMAND_ERROR_IS_FATAL ANY)
        file(WRITE ${header}.gch.sum ${sum})
    endif()
    set(is_wanted $<NOT:$<BOOL:$<TARGET_PROPERTY:DISABLE_PRECOMPILE_HEADERS>>>)
    add_compile_options("$<${is_wanted}:SHELL:-include \"${header}\" -fpch-preprocess>")
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    conclave_precompile_common_headers()
endif()
