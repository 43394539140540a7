#include "server/system/tls/certificate_filter.hpp"

#include "common/certificates/store.hpp"
#include "server/system/tls/go_rules.hpp"
#include "server/system/tls/subject_name.hpp"

#include <algorithm>

namespace conclave::tls {

certificate_filter::certificate_filter(certificate_conditions conditions)
    : conditions_(std::move(conditions)) {
    if (!conditions_.revocation_file.empty()) {
        revocations_ = load_revocations(conditions_.revocation_file);
    }
}

int certificate_filter::verify(X509_STORE_CTX* check) const {
    const STACK_OF(X509)* const sent = X509_STORE_CTX_get0_untrusted(check); // with the first one
    for (int index = 0; index < sk_X509_num(sent); ++index) {
        if (is_revoked(sk_X509_value(sent, index))) {
            return X509_V_ERR_CERT_REVOKED;
        }
    }
    return has_allowed_name(X509_STORE_CTX_get0_cert(check)) ? X509_V_OK : X509_V_ERR_CERT_REJECTED;
}

bool certificate_filter::is_revoked(const X509* certificate) const {
    const ASN1_INTEGER* const serial = X509_get0_serialNumber(certificate);
    return std::ranges::any_of(revocations_, [serial](const revocation_pointer& each) {
        return X509_CRL_get0_by_serial(each.get(), nullptr, serial) != 0;
    });
}

bool certificate_filter::has_allowed_name(X509* certificate) const {
    const auto is_common_name = [certificate](const std::string& each) {
        return common_name(X509_get_subject_name(certificate)) == each;
    };
    const auto is_host = [certificate](const std::string& each) {
        return has_name_for_go(certificate, each);
    };
    const auto& [common_names, hosts, file] = conditions_;
    return (common_names.empty() || std::ranges::any_of(common_names, is_common_name)) &&
           (hosts.empty() || std::ranges::any_of(hosts, is_host));
}

} // namespace conclave::tls
