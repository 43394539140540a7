/// The SASL mechanism GSSAPI (RFC 4752) with Kerberos and without a security layer.
///
/// MIT's library is loaded on first use. A process that never uses Kerberos needs neither the
/// library nor memory for it. If the library is missing, each function fails and says so.
#pragma once

#include <conclave/sasl.hpp>

#include <functional>
#include <memory>
#include <stdexcept>
#include <string>

namespace conclave::kerberos {

/// Thrown by the server's side of a login if it cannot check the token, for example because its
/// disk is full. Another server may accept the client.
struct server_fault : std::runtime_error {
    using std::runtime_error::runtime_error;
};

struct server_settings {
    std::string principal; ///< "*": any in the keytab
    std::string keytab;
    std::string replay_cache; ///< a file that the server can write
};

/// Begins the server's side of a login. Its steps read the keytab again and write to the replay
/// cache, but use no network.
using acceptor = std::function<std::unique_ptr<sasl::exchange>()>;

/// Fails if the keytab cannot be read or has no key of the principal. Changes no file.
[[nodiscard]] result<acceptor, std::string> make_acceptor(const server_settings& chosen);

struct client_settings {
    std::string principal;    ///< empty: that of the ticket cache, or the first in the keytab
    std::string ticket_cache; ///< empty: the default one
    std::string keytab;       ///< replaces the ticket cache
    /// Empty: `service`, and the canonical name of `host`.
    std::string server_principal;
    std::string service;
    std::string host;
};

/// Begins the client's side of a login. Its first step may wait for DNS and the KDC. The server
/// must prove its identity too.
[[nodiscard]] std::unique_ptr<sasl::exchange> make_initiator(const client_settings& chosen);

/// Returns the default realm of krb5.conf, or an empty text if there is none.
[[nodiscard]] std::string default_realm();

} // namespace conclave::kerberos
