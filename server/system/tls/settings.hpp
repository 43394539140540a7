/// The TLS settings of a connection.
#pragma once

#include "common/certificates/store_settings.hpp"

#include <string>
#include <vector>

namespace conclave::tls {

class revocations;

/// What an acceptor asks of the other side. Whatever certificate is shown must be trusted.
enum class client_auth {
    none, ///< no certificate
    want, ///< one, if there is one
    need, ///< one
    /// As `want`, but a certificate that is not trusted counts as none, and the handshake
    /// continues.
    offer,
};

/// Further conditions for a certificate that is trusted, as etcd has them. An empty one is met.
struct certificate_conditions {
    std::vector<std::string> common_names{}; ///< it has one of these
    std::vector<std::string> hosts{};        ///< an alternative name matches one of these
    std::string revocation_file{}; ///< DER or PEM; no serial number of its chain is listed there
};

/// The checks that other servers apply to this server's certificate; none for a client port.
struct peer_demands {
    bool as_acceptor = false;
    bool as_dialer = false;
    std::vector<std::string> hosts{}; ///< it must name one of them, if there are any
};

struct settings {
    store_settings key_store;   ///< the own key, its certificate and those between it and the root
    store_settings trust_store; ///< trusted certificates; in PEM, revocation lists as well
    client_auth authentication = client_auth::need;
    std::vector<std::string> protocols; ///< TLSv1.2, TLSv1.3; empty: both
    /// In the order of preference, as Java or OpenSSL names them; empty: those of OpenSSL.
    std::vector<std::string> cipher_suites;
    bool checks_revocation = false; ///< by the lists in the trust store, which must then be there
    /// Trust stores, also of other listeners, whose lists hold for the CAs that have signed them.
    std::vector<store_settings> revocation_stores{};
    revocations* revoked = nullptr; ///< the server's; null in programs that serve nothing
    /// What an acceptor speaks inside of TLS, preferred first, in the form of ALPN: each name after
    /// its length, as in "\x02h2". A constant, because it is read during each handshake. Null: it
    /// does not say. A client that offers none of them is accepted all the same.
    const char* application_protocols = nullptr;

    /// Ignores the validity dates of the certificates in the trust store, as Java does.
    bool ignores_anchor_dates = false;

    bool has_go_rules = false;           ///< it also accepts the chains and names that Go accepts
    certificate_conditions conditions{}; ///< from the flags of the program `etcd`

    peer_demands demands{};
    std::string listener{}; ///< its name in the metrics and in warnings
};

} // namespace conclave::tls
