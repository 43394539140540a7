# The helpers with which every folder declares itself: one folder, one target, one line per allowed arrow.

add_library(conclave-warnings INTERFACE)
if(PROJECT_IS_TOP_LEVEL)
    target_compile_options(conclave-warnings INTERFACE
        -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wnon-virtual-dtor -Woverloaded-virtual
        $<$<BOOL:${CONCLAVE_WARNINGS_AS_ERRORS}>:-Werror>)
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 22)
        target_compile_options(conclave-warnings INTERFACE -Wno-c2y-extensions) # each TEST_CASE of Catch2 uses __COUNTER__
    endif()
endif()

# conclave_library(NAME [FOLDERS folder...] USES target...)
# A static library of all .cpp files of the current folder and of the given folders in it. Includes are written from the
# repository root.
function(conclave_library name)
    cmake_parse_arguments(arg "" "" "FOLDERS;USES;PRIVATE_USES" ${ARGN})
    list(TRANSFORM arg_FOLDERS REPLACE "(.+)" "${CMAKE_CURRENT_SOURCE_DIR}/\\1/*.cpp")
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp ${CMAKE_CURRENT_SOURCE_DIR}/src/*.cpp
        ${arg_FOLDERS})
    add_library(${name} STATIC ${sources})
    target_compile_features(${name} PUBLIC cxx_std_20) # all that the installed headers may use
    target_include_directories(${name} PUBLIC
        $<BUILD_INTERFACE:$<$<BOOL:$<TARGET_PROPERTY:CONCLAVE_OWN>>:${PROJECT_SOURCE_DIR}>>)
    target_link_libraries(${name} PUBLIC ${arg_USES} PRIVATE ${arg_PRIVATE_USES} $<BUILD_INTERFACE:conclave-warnings>)
endfunction()

# conclave_compile_alone(FILE...)
# Files of the current folder with names of their own that others of the folder have too: they stay out of unity builds.
function(conclave_compile_alone)
    set_source_files_properties(${ARGN} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()

# conclave_compile_coroutines_together(NAME...)
# In a unity build, each of these programs is one compilation: most of its time goes into the same templates of Asio.
# g++ takes the files for headers then, in which a coroutine with local types would be a mistake.
function(conclave_compile_coroutines_together)
    foreach(name IN LISTS ARGN)
        # After a file with `using namespace conclave`, the name `stat` would be ambiguous in this header.
        set_target_properties(${name} PROPERTIES
            UNITY_BUILD_BATCH_SIZE 0 UNITY_BUILD_CODE_BEFORE_INCLUDE "#include <sys/stat.h>")
        target_compile_options(${name} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
    endforeach()
endfunction()

# conclave_optimize_for_size(NAME [EXCEPT file...])
# For code that is not on the path of a client's request: with -Os, it compiles in two thirds of the time. Only the
# first start makes that trade (CONCLAVE_QUICK_BUILD).
function(conclave_optimize_for_size name)
    if(NOT CONCLAVE_QUICK_BUILD)
        return()
    endif()
    cmake_parse_arguments(arg "" "" "EXCEPT" ${ARGN})
    target_compile_options(${name} PRIVATE $<$<CONFIG:Release,RelWithDebInfo>:-Os>)
    if(arg_EXCEPT)
        set_source_files_properties(${arg_EXCEPT} PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release,RelWithDebInfo>:-O2>)
    endif()
endfunction()

# conclave_public_headers(NAME [header...])
# The headers that installed programs include: those named, or else everything in the include/ of the current folder.
function(conclave_public_headers name)
    set(include ${CMAKE_CURRENT_SOURCE_DIR}/include)
    set(headers ${ARGN})
    list(TRANSFORM headers PREPEND ${include}/conclave/)
    if(NOT headers)
        file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${include}/*.hpp)
    endif()
    target_sources(${name} PUBLIC FILE_SET HEADERS BASE_DIRS ${include} FILES ${headers})
endfunction()

# conclave_position_independent(MODULE...)
# The code that programs link as the client library, and that may thus become part of their shared objects. No function of it
# is meant to be replaced at run time, so the compiler may inline as it does for an executable.
function(conclave_position_independent)
    foreach(module IN LISTS ARGN)
        if(TARGET conclave-${module})
            set_target_properties(conclave-${module} PROPERTIES POSITION_INDEPENDENT_CODE ON)
            target_compile_options(conclave-${module} PRIVATE -fno-semantic-interposition)
        endif()
    endforeach()
endfunction()

# conclave_unit_test(MODULE USES target...)
# The test program `unit-MODULE` of all *_test.cpp files in test/unit/MODULE, registered with ctest.
function(conclave_unit_test module)
    cmake_parse_arguments(arg "" "" "USES" ${ARGN})
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${module}/*_test.cpp)
    add_executable(unit-${module} ${sources})
    target_link_libraries(unit-${module} PRIVATE ${arg_USES} conclave-test-main conclave-warnings)
    if(CONCLAVE_FUZZ)
        target_compile_options(unit-${module} PRIVATE -fno-sanitize=fuzzer-no-link) # no fuzzer reads their coverage
    endif()
    add_test(NAME unit-${module} COMMAND unit-${module} --rng-seed 0) # Catch2 3 would draw one
    set_tests_properties(unit-${module} PROPERTIES LABELS unit TIMEOUT 300)
endfunction()

# conclave_compiling_test(NAME LABEL command...)
# A test that compiles for minutes on all processors. These tests run first and alone, so that no other test competes with a
# compiler. The label `full` marks all tests that need such a build.
function(conclave_compiling_test name label)
    add_test(NAME ${name} COMMAND ${ARGN})
    set_tests_properties(${name} PROPERTIES LABELS "${label};full" COST 1000 RUN_SERIAL ON TIMEOUT 7200)
endfunction()

# conclave_computing_tests(NAME...)
# Tests that keep a processor busy. They start early and run one after the other, so that there is always one beside the tests
# that wait for servers.
function(conclave_computing_tests)
    set_tests_properties(${ARGN} PROPERTIES COST 900 RESOURCE_LOCK processor)
endfunction()
