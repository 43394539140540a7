/// What all connections under one set of keys share.
#pragma once

#include "common/certificates/openssl.hpp"
#include "server/system/tls/expiry.hpp"
#include "server/system/tls/settings.hpp"

namespace conclave::tls {

class certificate_filter;
class revocation_lists;

/// Own key and certificate, whom to believe, protocols and ciphers; for both sides of connections.
/// Immutable; any thread. Sessions made from it may outlive it.
///
/// There is no renegotiation, no compression and no resumption: each connection proves anew who it
/// is, so a certificate that is taken out of the trust store is out with the next connection.
class context {
public:
    /// Reads the files. With `identity_of`, that context's key and certificates replace the key
    /// store.
    /// @throws std::runtime_error with a sentence for the operator
    explicit context(const settings& from, const context* identity_of = nullptr);

    [[nodiscard]] SSL_CTX* native() const { return native_.get(); }

    [[nodiscard]] bool has_go_rules() const { return has_go_rules_; }

    [[nodiscard]] const std::string& listener() const { return listener_; }

    /// May be null.
    [[nodiscard]] revocations* revoked() const { return revoked_; }

    [[nodiscard]] const std::shared_ptr<const revocation_lists>& lists() const { return lists_; }

    [[nodiscard]] const certificate_filter& filter() const { return *filter_; }

    [[nodiscard]] const certificate_expiry& expiry() const { return expiry_; }

    /// Sentences about the settings and files that the operator should read, for the log.
    [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

    /// See `client_auth::offer`.
    [[nodiscard]] bool may_ignore_certificate() const { return may_ignore_certificate_; }

private:
    bool may_ignore_certificate_ = false;
    context_pointer native_;
    bool has_go_rules_;
    std::string listener_;
    revocations* revoked_;
    std::shared_ptr<const revocation_lists> lists_;
    const certificate_filter* filter_ = nullptr; ///< owned by `native_`
    certificate_expiry expiry_;
    std::vector<std::string> warnings_;
};

void log_warnings(const context& of);

/// The files that a context reads. Some names may be empty.
[[nodiscard]] std::vector<std::string> files_of(const settings& from);

} // namespace conclave::tls
