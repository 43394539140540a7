#include "server/system/tls/peer_chain.hpp"

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

namespace conclave::tls {

namespace {

using der = std::vector<unsigned char>;

void free_parts(ASN1_SEQUENCE_ANY* all) {
    sk_ASN1_TYPE_pop_free(all, ASN1_TYPE_free);
}

std::vector<certificate_pointer> share_all(const STACK_OF(X509) * all, X509* if_empty = nullptr) {
    std::vector<certificate_pointer> shared;
    shared.reserve(static_cast<std::size_t>(std::max(sk_X509_num(all), 1)));
    for (int index = 0; index < sk_X509_num(all); ++index) {
        shared.push_back(share(sk_X509_value(all, index)));
    }
    if (shared.empty() && if_empty != nullptr) {
        shared.push_back(share(if_empty));
    }
    return shared;
}

template <auto Encode, class Object>
der der_of(const Object* object) {
    const int size = Encode(object, nullptr);
    must(size > 0, "encode a certificate");
    der encoded(static_cast<std::size_t>(size));
    unsigned char* at = encoded.data();
    must(Encode(object, &at) == size, "encode a certificate");
    return encoded;
}

std::string fingerprint_of(const der& certificate) {
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    must(SHA256(certificate.data(), certificate.size(), hash.data()) != nullptr, "compute a hash");
    return fmt::format("{:02x}", fmt::join(hash, ""));
}

/// Replaces (r, s) with (r, -s). Returns false if it is not an ECDSA signature.
bool try_negate(ASN1_BIT_STRING* signature, const EVP_PKEY* signer) {
    const unsigned char* at = ASN1_STRING_get0_data(signature);
    const std::unique_ptr<ECDSA_SIG, freed_by<ECDSA_SIG_free>> pair{
        d2i_ECDSA_SIG(nullptr, &at, ASN1_STRING_length(signature))};
    BIGNUM* order = nullptr;
    if (pair == nullptr || EVP_PKEY_get_bn_param(signer, OSSL_PKEY_PARAM_EC_ORDER, &order) != 1) {
        return false;
    }
    const std::unique_ptr<BIGNUM, freed_by<BN_free>> owner{order};
    auto* const s = const_cast<BIGNUM*>(ECDSA_SIG_get0_s(pair.get())); // it belongs to `pair`
    if (BN_cmp(s, order) >= 0) { // a dialer that verifies nothing may meet any number
        return false;
    }
    must(BN_sub(s, order, s) == 1, "encode a certificate");
    const der negated = der_of<i2d_ECDSA_SIG>(pair.get());
    must(
        ASN1_STRING_set(signature, negated.data(), static_cast<int>(negated.size())) == 1,
        "encode a certificate"
    );
    return true;
}

/// Returns nothing if the issuer does not sign with ECDSA. The certificate is read as a plain
/// sequence, because `X509_dup` would decode its key, which costs as much as a handshake.
der other_form_of(const der& certificate, const X509* issuer) {
    const EVP_PKEY* const signer = X509_get0_pubkey(issuer);
    if (signer == nullptr || EVP_PKEY_get_base_id(signer) != EVP_PKEY_EC) {
        return {};
    }
    const unsigned char* at = certificate.data();
    const std::unique_ptr<ASN1_SEQUENCE_ANY, freed_by<free_parts>> parts{
        d2i_ASN1_SEQUENCE_ANY(nullptr, &at, std::ssize(certificate))};
    must(parts != nullptr, "decode a certificate");
    const ASN1_TYPE* const signature = sk_ASN1_TYPE_value(parts.get(), 2); // RFC 5280, 4.1
    return try_negate(signature->value.bit_string, signer)
               ? der_of<i2d_ASN1_SEQUENCE_ANY>(parts.get())
               : der{};
}

} // namespace

peer_chain::peer_chain(X509_STORE_CTX* check)
    : verified(share_all(X509_STORE_CTX_get0_chain(check), X509_STORE_CTX_get0_cert(check)))
    , sent(share_all(X509_STORE_CTX_get0_untrusted(check))) {}

peer_chain::peer_chain(const SSL* connection)
    : verified(share_all(SSL_get0_verified_chain(connection), SSL_get0_peer_certificate(connection))
      )
    , sent(share_all(SSL_get_peer_cert_chain(connection))) {}

std::vector<std::string> fingerprints_of(const peer_chain& chain) {
    std::vector<std::string> all;
    for (auto each = chain.verified.begin(); each != chain.verified.end(); ++each) {
        const der encoded = der_of<i2d_X509>(each->get());
        all.push_back(fingerprint_of(encoded));
        // The anchor has only one form: that of the trust store.
        if (each + 1 != chain.verified.end()) {
            if (const der other = other_form_of(encoded, each[1].get()); !other.empty()) {
                all.push_back(fingerprint_of(other));
            }
        }
    }
    return all;
}

} // namespace conclave::tls
