/// Refuses trusted certificates by their names and serial numbers.
#pragma once

#include "common/certificates/openssl.hpp"
#include "server/system/tls/settings.hpp"

#include <vector>

namespace conclave::tls {

/// As in etcd, a revocation list is only a set of serial numbers: its issuer, signature and dates
/// are not checked. Immutable; any thread.
class certificate_filter {
public:
    /// Reads the revocation lists.
    /// @throws std::runtime_error with a sentence for the operator
    explicit certificate_filter(certificate_conditions conditions);

    /// @return X509_V_OK, X509_V_ERR_CERT_REVOKED, or X509_V_ERR_CERT_REJECTED for another name
    [[nodiscard]] int verify(X509_STORE_CTX* check) const;

private:
    [[nodiscard]] bool is_revoked(const X509* certificate) const;
    [[nodiscard]] bool has_allowed_name(X509* certificate) const;

    certificate_conditions conditions_;
    std::vector<revocation_pointer> revocations_;
};

} // namespace conclave::tls
