#include "server/system/tls/certificate_filter.hpp"

#include "common/certificates/subject_name.hpp"
#include "server/system/tls/go_rules.hpp"
#include "server/system/tls/revocations.hpp"
#include "server/system/tls/security_level.hpp"

#include <openssl/err.h>

#include <algorithm>
#include <exception>

namespace conclave::tls {

certificate_filter::certificate_filter(
    const settings& from, std::shared_ptr<const revocation_lists> lists
)
    : tries_go_rules_(from.has_go_rules && !from.checks_revocation)
    , conditions_(from.conditions)
    , lists_(std::move(lists))
    , revoked_(from.revoked) {}

bool certificate_filter::accepts(X509_STORE_CTX* check, bool is_of_client, int security_level)
    const {
    ERR_set_mark();
    int objection = X509_V_ERR_UNSPECIFIED;
    try {
        const int bits = security_bits_of(security_level);
        if (X509_verify_cert(check) == 1 ||
            (tries_go_rules_ && has_chain_for_go(check, is_of_client, bits))) {
            objection = objection_to(peer_chain{check});
            X509_STORE_CTX_set_error(check, objection);
        }
    } catch (const std::exception&) { // it must not pass through OpenSSL
        X509_STORE_CTX_set_error(check, X509_V_ERR_OUT_OF_MEM);
    }
    ERR_pop_to_mark(); // or the next wait for input would count as a failure
    return objection == X509_V_OK;
}

int certificate_filter::objection_to(const peer_chain& chain) const {
    if (lists_->revokes(chain) || (revoked_ != nullptr && revoked_->contains(chain))) {
        return X509_V_ERR_CERT_REVOKED;
    }
    return has_allowed_name(chain.verified.front().get()) ? X509_V_OK : X509_V_ERR_CERT_REJECTED;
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
