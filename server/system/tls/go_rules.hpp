/// The rules by which Go, and so etcd, accepts certificates that OpenSSL refuses.
#pragma once

#include "common/certificates/openssl.hpp"

#include <string_view>

namespace conclave::tls {

/// Go tries each authority of a name by its signature, and ignores the key usage of the first
/// certificate. It does not look at revocation lists. The chain that it finds becomes that of
/// `check`.
/// @param security_bits  that all keys and signatures must have
[[nodiscard]] bool has_chain_for_go(X509_STORE_CTX* check, bool is_of_client, int security_bits);

/// Go looks only at the alternative names, and also honours a wildcard before a single label, as in
/// "*.etcd". `host` is a name or an address.
[[nodiscard]] bool has_name_for_go(X509* certificate, std::string_view host);

} // namespace conclave::tls
