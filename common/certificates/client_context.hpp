/// The TLS setup of the client library, the shell and the tools.
#pragma once

#include "common/certificates/openssl.hpp"

#include <string>

namespace conclave::tls {

/// Each member may be empty.
struct client_files {
    std::string trusted; ///< empty: the CA certificates of the system
    std::string certificate;
    std::string private_key; ///< empty: the key in `certificate`, if there is a readable one
    std::string password{};  ///< empty: OpenSSL prompts once if `private_key` is encrypted
};

/// Loads the files into a new context, which then requires TLS 1.2 and verifies the server's chain.
/// The caller verifies the host name.
/// @throws std::runtime_error with the name of the file and the reason
void set_up_client(SSL_CTX* context, const client_files& files);

/// Gives a connection the newest usable content of its context's files, before its handshake. It
/// does nothing for a context that `set_up_client` has not prepared.
///
/// The context itself never changes, so threads may share it. A certificate that the application
/// has set in the context, and CA certificates that it has added, stay in effect.
/// @return false if OpenSSL has rejected the material
[[nodiscard]] bool use_renewed_files(SSL* connection);

} // namespace conclave::tls
