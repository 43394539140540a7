#include "server/system/tls/expiry.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <ctime>

namespace conclave::tls {

namespace {

std::int64_t not_after(const X509* certificate) {
    std::tm time{};
    return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

/// A CA may have been renewed with the same key, so several candidates can be the issuer.
X509* find_latest_issuer(X509* of, const std::vector<X509*>& candidates) {
    X509* latest = nullptr;
    for (X509* const each : candidates) {
        if (X509_NAME_cmp(X509_get_issuer_name(of), X509_get_subject_name(each)) == 0 &&
            X509_verify(of, X509_get0_pubkey(each)) == 1 &&
            (latest == nullptr || not_after(each) > not_after(latest))) {
            latest = each;
        }
    }
    ERR_clear_error(); // of the signatures that did not match
    return latest;
}

} // namespace

certificate_expiry find_expiry(const own_identity& own, const trust& trusted) {
    certificate_expiry found{not_after(own.certificate.get())};
    std::vector<X509*> candidates;
    candidates.reserve(trusted.certificates.size() + own.intermediates.size());
    for (const certificate_pointer& each : trusted.certificates) {
        candidates.push_back(each.get());
        found.authority_s = std::max(found.authority_s.value_or(0), not_after(each.get()));
    }
    for (const certificate_pointer& each : own.intermediates) {
        candidates.push_back(each.get());
    }
    std::vector<X509*> chain{own.certificate.get()};
    while (X509* const issuer = find_latest_issuer(chain.back(), candidates)) {
        if (std::ranges::count(chain, issuer) != 0) {
            break;
        }
        chain.push_back(issuer);
        const std::int64_t end_s = not_after(issuer);
        found.authority_s = std::min(found.authority_s.value_or(end_s), end_s);
    }
    return found;
}

} // namespace conclave::tls
