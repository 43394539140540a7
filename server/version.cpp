#include "server/version.hpp"

namespace conclave {

const char* const program_version = CONCLAVE_VERSION "-" CONCLAVE_COMMIT;
const char* const protocol_version =
    "3.9.4-conclave-" CONCLAVE_VERSION "-" CONCLAVE_COMMIT ", built on " CONCLAVE_BUILD_DATE;

} // namespace conclave
