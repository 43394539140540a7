/// The certificates by which the other side of a connection has authenticated.
#pragma once

#include "common/certificates/openssl.hpp"

#include <string>
#include <vector>

namespace conclave::tls {

struct peer_chain {
    /// During a verification.
    explicit peer_chain(X509_STORE_CTX* check);

    /// After a handshake in which the other side has shown a certificate.
    explicit peer_chain(const SSL* connection);

    std::vector<certificate_pointer> verified; ///< from its own to the trust anchor; never empty
    std::vector<certificate_pointer> sent;     ///< needed or not; its own may be missing
};

/// Returns the SHA-256 of the DER of each verified certificate, in lower-case hex.
///
/// A client can turn the ECDSA signature (r, s) into the equally valid (r, -s), and so give a
/// revoked certificate a new fingerprint. The result therefore has the fingerprints of both forms.
[[nodiscard]] std::vector<std::string> fingerprints_of(const peer_chain& chain);

} // namespace conclave::tls
