# Third-party libraries, all of them Debian packages (scripts/install-dependencies.sh installs them). Each is looked for
# only if something that uses it is built.

if(CONCLAVE_PORTABLE)
    set(CMAKE_FIND_LIBRARY_SUFFIXES .a)
    set(OPENSSL_USE_STATIC_LIBS ON)
    set(ZLIB_USE_STATIC_LIBS ON)
endif()

function(conclave_find_library target header library)
    find_path(${target}_INCLUDE_DIR ${header} REQUIRED)
    find_library(${target}_LIBRARY ${library} REQUIRED)
    add_library(${target} INTERFACE IMPORTED)
    target_include_directories(${target} SYSTEM INTERFACE ${${target}_INCLUDE_DIR})
    target_link_libraries(${target} INTERFACE ${${target}_LIBRARY})
endfunction()

# -- the client library ---------------------------------------------------------------------------

find_package(Threads REQUIRED)
if(NOT TARGET fmt::fmt) # the project that adds this one may bring its own
    find_package(fmt REQUIRED)
    # Clang 22 rejects the checks that fmt 10 makes of its own format strings at compile time.
    if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND fmt_VERSION_MAJOR EQUAL 10)
        target_compile_definitions(fmt::fmt INTERFACE FMT_CONSTEVAL=)
    endif()
endif()
find_package(OpenSSL REQUIRED)
find_package(Boost 1.81 REQUIRED)
conclave_find_library(XXHASH xxhash.h xxhash)

if(CONCLAVE_KERBEROS)
    find_path(GSSAPI_INCLUDE_DIR gssapi/gssapi_ext.h PATH_SUFFIXES mit-krb5)
    if(NOT GSSAPI_INCLUDE_DIR)
        message(STATUS "Kerberos logins are left out: the headers of MIT Kerberos were not found (Debian: libkrb5-dev)")
    endif()
endif()

if(CONCLAVE_SERVER OR CONCLAVE_SHELL OR CONCLAVE_INSTALL)
    find_package(nlohmann_json REQUIRED)
elseif(NOT TARGET nlohmann_json::nlohmann_json)
    find_package(nlohmann_json QUIET) # client/CMakeLists.txt leaves out the recipes without it
endif()

if(CONCLAVE_SERVER OR CONCLAVE_SHELL)
    set(Boost_USE_STATIC_LIBS ON) # the name of its shared library changes with each release
    find_package(Boost 1.81 REQUIRED COMPONENTS url)
endif()

# -- the server -----------------------------------------------------------------------------------

if(CONCLAVE_SERVER)
    find_package(ZLIB REQUIRED)
    conclave_find_library(LMDB lmdb.h lmdb)
    conclave_find_library(SNAPPY snappy.h snappy)
    conclave_find_library(NGHTTP2 nghttp2/nghttp2.h nghttp2)
    conclave_find_library(URING liburing.h uring)
    conclave_find_library(CRYPT crypt.h crypt)
    conclave_find_library(PCRE2 pcre2.h pcre2-8)
    conclave_find_library(YAML yaml.h yaml)
    set(jemalloc_name jemalloc)
    if(CONCLAVE_PORTABLE)
        set(jemalloc_name jemalloc_pic)
    endif()
    # The allocator of programs that live on small allocations (docs/decisions/0008).
    conclave_find_library(JEMALLOC jemalloc/jemalloc.h ${jemalloc_name})
endif()

# A sanitizer brings its own allocator.
function(conclave_use_jemalloc target)
    if(CONCLAVE_PORTABLE) # all of it, or the operators new of libstdc++ would come first
        target_link_libraries(${target} PRIVATE -Wl,--whole-archive ${JEMALLOC_LIBRARY} -Wl,--no-whole-archive)
    elseif(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
        target_link_libraries(${target} PRIVATE -Wl,--no-as-needed JEMALLOC -Wl,--as-needed)
    endif()
endfunction()

# -- the shell ------------------------------------------------------------------------------------

if(CONCLAVE_SHELL)
    find_package(CLI11 REQUIRED)
    conclave_find_library(LIBEDIT histedit.h edit)
    if(CONCLAVE_PORTABLE) # a static library does not name those that it needs
        foreach(name IN ITEMS tinfo bsd md)
            find_library(${name}_LIBRARY ${name} REQUIRED)
            target_link_libraries(LIBEDIT INTERFACE ${${name}_LIBRARY})
        endforeach()
    endif()
endif()

# -- header-only libraries whose code is compiled once --------------------------------------------

function(conclave_compile_once target source)
    add_library(${target} STATIC ${PROJECT_SOURCE_DIR}/cmake/separate_compilation/${source})
    target_compile_definitions(${target} PUBLIC ${ARGN})
    target_link_libraries(${target} PUBLIC Boost::headers Threads::Threads)
endfunction()

if(CONCLAVE_SERVER)
    conclave_compile_once(conclave-asio asio.cpp BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
    conclave_compile_once(conclave-boost-json json.cpp BOOST_JSON_NO_LIB)
    # The linker can then drop all but the few functions that the parser calls.
    target_compile_options(conclave-boost-json PRIVATE -ffunction-sections -fdata-sections)
endif()

# The same for the client library and the server for tests. Programs that link them use Asio in their own way, so only the
# targets of this project get these options (client_asio.hpp).
set(own $<BOOL:$<TARGET_PROPERTY:CONCLAVE_OWN>>)
set(compiled_once $<AND:${own},$<CXX_COMPILER_ID:GNU>>) # clang leaves out inline constructors that no file calls
conclave_compile_once(conclave-client-asio client_asio.cpp
    $<BUILD_INTERFACE:$<${compiled_once}:BOOST_ASIO_SEPARATE_COMPILATION>>
    $<BUILD_INTERFACE:$<${own}:BOOST_ASIO_NO_DEPRECATED>>)
target_compile_options(conclave-client-asio PUBLIC
    "$<BUILD_INTERFACE:$<${own}:SHELL:-include ${PROJECT_SOURCE_DIR}/cmake/separate_compilation/client_asio.hpp>>")
conclave_compile_once(conclave-client-asio-ssl client_asio_ssl.cpp)
target_link_libraries(conclave-client-asio-ssl PUBLIC conclave-client-asio OpenSSL::SSL)
