/// Tells trusted CAs with the same name apart, as after the renewal of a CA with a new key.
///
/// Without an authority key identifier, OpenSSL takes the first certificate or revocation list with
/// the issuer's name, and gives up if the signature does not fit. Java and Go try all of them.
#pragma once

#include "common/certificates/openssl.hpp"

namespace conclave::tls {

/// Like `X509_STORE_CTX_get1_issuer`, but prefers the certificate whose key has signed.
int find_signer(X509** issuer, X509_STORE_CTX* check, X509* certificate);

/// Makes the store choose issuers and revocation lists by their signatures.
void choose_by_signature(X509_STORE* store);

} // namespace conclave::tls
