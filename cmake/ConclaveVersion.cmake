# The commit that the programs name beside their version.

# conclave_git(VARIABLE argument...)
# The output of git in this checkout; empty for sources without a history, or without git.
function(conclave_git variable)
    set(output "")
    if(EXISTS ${PROJECT_SOURCE_DIR}/.git)
        execute_process(COMMAND git ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
            OUTPUT_VARIABLE output OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    endif()
    set(${variable} "${output}" PARENT_SCOPE)
endfunction()

# conclave_stamp_version(FILE)
# Defines CONCLAVE_VERSION, CONCLAVE_COMMIT and CONCLAVE_BUILD_DATE for one file of the current folder, so that a new commit
# compiles only that file again.
function(conclave_stamp_version file)
    conclave_git(commit rev-parse --short=7 --verify --quiet HEAD)
    if(NOT commit)
        set(commit unknown)
    endif()
    # git appends to this file whenever HEAD moves.
    conclave_git(moves rev-parse --path-format=absolute --git-path logs/HEAD)
    if(EXISTS "${moves}")
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${moves})
    endif()
    # With a time and a zone, as the Go client wants it; always the same time, so that one day's builds are alike.
    string(TIMESTAMP date "%Y-%m-%d 00:00 UTC" UTC) # honours SOURCE_DATE_EPOCH
    conclave_compile_alone(${file})
    set_property(SOURCE ${file} PROPERTY COMPILE_DEFINITIONS
        CONCLAVE_VERSION="${PROJECT_VERSION}" CONCLAVE_COMMIT="${commit}" CONCLAVE_BUILD_DATE="${date}")
endfunction()
