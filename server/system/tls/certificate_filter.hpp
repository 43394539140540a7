/// Decides whether a listener accepts the certificate of the other side.
#pragma once

#include "server/system/tls/revocation_lists.hpp"
#include "server/system/tls/settings.hpp"

#include <memory>

namespace conclave::tls {

/// Adds Go's rules, revocations and the allowed names to OpenSSL's verification. Immutable; any
/// thread.
class certificate_filter {
public:
    certificate_filter(const settings& from, std::shared_ptr<const revocation_lists> lists);

    /// The reason for a refusal is the error of `check`: X509_V_ERR_CERT_REJECTED for another name.
    [[nodiscard]] bool accepts(X509_STORE_CTX* check, bool is_of_client, int security_level) const;

private:
    [[nodiscard]] int objection_to(const peer_chain& chain) const;
    [[nodiscard]] bool has_allowed_name(X509* certificate) const;

    bool tries_go_rules_;
    certificate_conditions conditions_;
    std::shared_ptr<const revocation_lists> lists_;
    const revocations* revoked_;
};

} // namespace conclave::tls
