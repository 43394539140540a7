# Modules instantiate the same templates, so one compilation of several takes a third less time than one for each. The presets
# `tsan` and `fuzz` and the builds of earlier releases do that. The preset `test` keeps the modules apart as the release does, so
# that a missing include fails there.

# conclave_join_modules(NAME MODULE...)
# Compiles the files of the libraries conclave-MODULE as one, into conclave-joined-NAME, with the options of all of them. Each
# keeps the files of conclave_compile_alone, and links the rest. A module that calls stat() must come before those whose headers
# declare conclave::stat.
function(conclave_join_modules name)
    set(joined conclave-joined-${name})
    add_library(${joined} STATIC)
    # After a file with `using namespace conclave`, the name `stat` would be ambiguous in this header.
    set_target_properties(${joined} PROPERTIES
        UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0 UNITY_BUILD_CODE_BEFORE_INCLUDE "#include <sys/stat.h>")
    list(TRANSFORM ARGN PREPEND conclave- OUTPUT_VARIABLE modules)
    foreach(module IN LISTS modules)
        get_target_property(folder ${module} SOURCE_DIR)
        get_target_property(sources ${module} SOURCES)
        list(FILTER sources INCLUDE REGEX "^${folder}/.*\\.cpp$")
        foreach(source IN LISTS sources)
            get_source_file_property(is_alone ${source} TARGET_DIRECTORY ${module} SKIP_UNITY_BUILD_INCLUSION)
            if(NOT is_alone)
                target_sources(${joined} PRIVATE ${source})
                set_source_files_properties(${source} TARGET_DIRECTORY ${module} PROPERTIES HEADER_FILE_ONLY ON)
            endif()
        endforeach()
        set_target_properties(${module} PROPERTIES LINKER_LANGUAGE CXX PRECOMPILE_HEADERS "")
        foreach(property IN ITEMS COMPILE_DEFINITIONS COMPILE_OPTIONS INCLUDE_DIRECTORIES)
            set_property(TARGET ${joined} APPEND PROPERTY ${property} $<TARGET_PROPERTY:${module},${property}>)
        endforeach()
        # CMake allows a cycle of static libraries. The way back brings the libraries that any of the modules needs.
        target_link_libraries(${module} PRIVATE $<BUILD_INTERFACE:${joined}>)
        target_link_libraries(${joined} INTERFACE $<LINK_ONLY:${module}>)
    endforeach()
endfunction()

# conclave_keep_apart(MODULE FILE...)
# As conclave_compile_alone, for files whose names clash only with those of other modules or parts. Precedes the joining.
function(conclave_keep_apart module)
    get_target_property(folder conclave-${module} SOURCE_DIR)
    list(TRANSFORM ARGN PREPEND ${folder}/ OUTPUT_VARIABLE files)
    set_source_files_properties(${files} TARGET_DIRECTORY conclave-${module} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
