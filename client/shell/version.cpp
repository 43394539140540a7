#include "client/shell/version.hpp"

namespace conclave::shell {

const char* const version_text = "conclave " CONCLAVE_VERSION "-" CONCLAVE_COMMIT;
const char* const zkcli_version_text =
    "ZooKeeper CLI version: 3.9.0-conclave-" CONCLAVE_VERSION "-" CONCLAVE_COMMIT;

} // namespace conclave::shell
