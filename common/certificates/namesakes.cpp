#include "common/certificates/namesakes.hpp"

#include "common/certificates/key_choice.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <tuple>
#include <utility>

namespace conclave::tls {

namespace {

/// A self-signed certificate that is itself trusted must find itself, not an earlier issue.
std::tuple<bool, bool, bool> rank_as_issuer(X509* candidate, X509* of) {
    const bool has_signed = X509_check_issued(candidate, of) == X509_V_OK &&
                            X509_verify(of, X509_get0_pubkey(candidate)) == 1;
    return {X509_cmp(candidate, of) == 0, has_signed, has_signed && is_within_validity(candidate)};
}

STACK_OF(X509_CRL) * find_signed_lists(const X509_STORE_CTX* check, const X509_NAME* issuer_name) {
    STACK_OF(X509_CRL)* const lists = X509_STORE_CTX_get1_crls(check, issuer_name);
    const X509* const issuer =
        sk_X509_value(X509_STORE_CTX_get0_chain(check), X509_STORE_CTX_get_error_depth(check) + 1);
    ERR_set_mark();
    // OpenSSL verifies the one that stays.
    for (int index = sk_X509_CRL_num(lists) - 1; issuer != nullptr && index >= 0; --index) {
        if (sk_X509_CRL_num(lists) > 1 &&
            X509_CRL_verify(sk_X509_CRL_value(lists, index), X509_get0_pubkey(issuer)) != 1) {
            X509_CRL_free(sk_X509_CRL_delete(lists, index));
        }
    }
    ERR_pop_to_mark();
    return lists;
}

} // namespace

int find_signer(X509** issuer, X509_STORE_CTX* check, X509* certificate) {
    const int found = X509_STORE_CTX_get1_issuer(issuer, check, certificate);
    if (found != 1) {
        return found;
    }
    ERR_set_mark();
    STACK_OF(X509)* const namesakes =
        X509_STORE_CTX_get1_certs(check, X509_get_issuer_name(certificate));
    if (sk_X509_num(namesakes) > 1) {
        auto best = rank_as_issuer(*issuer, certificate);
        for (int index = 0; index < sk_X509_num(namesakes); ++index) {
            X509* const each = sk_X509_value(namesakes, index);
            const auto rank = each == *issuer ? best : rank_as_issuer(each, certificate);
            if (rank > best && X509_up_ref(each) == 1) {
                X509_free(std::exchange(*issuer, each));
                best = rank;
            }
        }
    }
    sk_X509_pop_free(namesakes, X509_free);
    ERR_pop_to_mark();
    return found;
}

void choose_by_signature(X509_STORE* store) {
    X509_STORE_set_get_issuer(store, &find_signer);
    X509_STORE_set_lookup_crls(store, &find_signed_lists);
}

} // namespace conclave::tls
