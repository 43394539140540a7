/// Reads PKCS12 stores, also those with outdated ciphers such as RC2-40.
///
/// Those ciphers are loaded only for the time of a call, into a library context of their own, so
/// TLS can never negotiate them. `store` only names the file in errors.
#pragma once

#include "common/certificates/store.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace conclave::tls {

/// Returns the keys in the order of the file, each with its certificate (null if the file has none)
/// and the issuers of that certificate. A key with another password than the store's is skipped.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] std::vector<own_identity> read_pkcs12_keys(
    const store_settings& store, std::string_view content, const std::string& password
);

/// Returns the certificates that keytool has marked as trusted, as Java does: the chain of a
/// private key in the same file is not. A file without marks, which only other tools write, gives
/// all.
/// @throws std::runtime_error with a sentence for the operator
[[nodiscard]] trust read_pkcs12_trust(
    const store_settings& store, std::string_view content, const std::string& password
);

} // namespace conclave::tls
