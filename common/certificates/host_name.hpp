/// The host name verification of all clients.
#pragma once

#include "common/certificates/openssl.hpp"

#include <string>

namespace conclave::tls {

/// Returns true if a client that has dialed `host`, a name or an address, accepts the certificate.
/// The common name counts for a name if there is no alternative DNS name, and for an address if
/// there is neither an alternative DNS name nor an alternative address.
[[nodiscard]] bool matches_dialed_host(X509* certificate, std::string host);

} // namespace conclave::tls
