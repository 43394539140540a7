/// Keeps the tests of the HTTP server clear of its deadlines, which a busy machine can exceed.
#pragma once

#include "server/ports/admin/http/http_limits.hpp"

namespace conclave::test {

/// A test of a deadline shortens only that deadline.
inline admin::http_limits patient_limits() {
    admin::http_limits limits;
    limits.idle_timeout = std::chrono::hours{1};
    limits.write_timeout = std::chrono::hours{1};
    limits.replacement_delay = std::chrono::hours{1};
    return limits;
}

} // namespace conclave::test
