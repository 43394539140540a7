#include "common/certificates/host_name.hpp"

#include <openssl/x509v3.h>

#include <algorithm>

namespace conclave::tls {

namespace {

bool has_alternative_host(const X509* certificate) {
    const std::unique_ptr<GENERAL_NAMES, freed_by<GENERAL_NAMES_free>> names{
        static_cast<GENERAL_NAMES*>(
            X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)
        )};
    for (int index = 0; index < sk_GENERAL_NAME_num(names.get()); ++index) {
        const int type = sk_GENERAL_NAME_value(names.get(), index)->type;
        if (type == GEN_DNS || type == GEN_IPADD) {
            return true;
        }
    }
    return false;
}

bool has_literal_name(X509* certificate, const std::string& name) {
    const auto has = [certificate](const std::string& text) {
        return X509_check_host(
                   certificate, text.data(), text.size(), X509_CHECK_FLAG_NO_WILDCARDS, nullptr
               ) == 1;
    };
    return has(name) || has(name + '.');
}

} // namespace

bool matches_dialed_host(X509* certificate, std::string host) {
    host.resize(std::min(host.find('%'), host.size())); // the zone of an IPv6 address
    if (host.ends_with('.')) {
        host.pop_back();
    }
    // OpenSSL would match a name with a leading dot against every subdomain.
    if (certificate == nullptr || host.empty() || host.starts_with('.')) {
        return false;
    }
    if (is_address(host)) {
        return X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
               (!has_alternative_host(certificate) && has_literal_name(certificate, host));
    }
    // Unlike curl and Go, OpenSSL does not match a wildcard against a label with an underscore.
    const bool may_match_wildcard = std::count(host.begin(), host.end(), '.') >= 2;
    return X509_check_host(certificate, host.data(), host.size(), 0, nullptr) == 1 ||
           has_literal_name(certificate, host) ||
           (may_match_wildcard && has_literal_name(certificate, '*' + host.substr(host.find('.'))));
}

} // namespace conclave::tls
