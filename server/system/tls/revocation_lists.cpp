#include "server/system/tls/revocation_lists.hpp"

#include "common/certificates/store.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <iterator>

namespace conclave::tls {

namespace {

/// The CA of another port may have the same name and serial numbers, so the signature decides.
bool is_revoked_by(X509_CRL* list, X509* certificate, const X509* issuer) {
    ERR_set_mark();
    const bool is_revoked = X509_CRL_get0_by_cert(list, nullptr, certificate) == 1 &&
                            X509_CRL_verify(list, X509_get0_pubkey(issuer)) == 1;
    ERR_pop_to_mark();
    return is_revoked;
}

} // namespace

revocation_lists::revocation_lists(const settings& from) {
    if (from.authentication == client_auth::none) {
        return;
    }
    for (const store_settings& each : from.revocation_stores) {
        trust content = load_trust(each);
        std::ranges::move(content.revocations, std::back_inserter(signed_));
    }
    if (!from.conditions.revocation_file.empty()) {
        by_serial_ = load_revocations(from.conditions.revocation_file);
    }
}

bool revocation_lists::revokes(const peer_chain& chain) const {
    const auto& verified = chain.verified;
    for (const revocation_pointer& list : signed_) {
        for (std::size_t index = 0; index + 1 < verified.size(); ++index) {
            if (is_revoked_by(list.get(), verified[index].get(), verified[index + 1].get())) {
                return true;
            }
        }
    }
    const auto has_listed_serial = [this](const certificate_pointer& certificate) {
        const ASN1_INTEGER* const serial = X509_get0_serialNumber(certificate.get());
        return std::ranges::any_of(by_serial_, [serial](const revocation_pointer& each) {
            return X509_CRL_get0_by_serial(each.get(), nullptr, serial) != 0;
        });
    };
    return has_listed_serial(verified.front()) ||
           std::ranges::any_of(chain.sent, has_listed_serial);
}

} // namespace conclave::tls
