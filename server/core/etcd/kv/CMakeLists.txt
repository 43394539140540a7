conclave_library(conclave-kv FOLDERS messages state watch USES conclave-common conclave-rows PRIVATE_USES XXHASH)

# Only some builds of xxHash choose their instructions at run time; Debian's for x86 does.
include(CheckLibraryExists)
check_library_exists(${XXHASH_LIBRARY} XXH3_64bits_dispatch "" XXHASH_HAS_DISPATCH)
if(XXHASH_HAS_DISPATCH AND EXISTS ${XXHASH_INCLUDE_DIR}/xxh_x86dispatch.h)
    target_compile_definitions(conclave-kv PRIVATE CONCLAVE_XXHASH_DISPATCH)
endif()
