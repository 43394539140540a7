#include "common/certificates/openssl.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <stdexcept>

namespace conclave::tls {

bool is_address(const std::string& host) {
    return std::unique_ptr<ASN1_OCTET_STRING, freed_by<ASN1_OCTET_STRING_free>>{
               a2i_IPADDRESS(host.c_str())} != nullptr;
}

bool is_for_host(X509* certificate, const std::string& host) {
    return certificate != nullptr &&
           (X509_check_ip_asc(certificate, host.c_str(), 0) == 1 ||
            X509_check_host(
                certificate, host.data(), host.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, nullptr
            ) == 1);
}

std::string take_error_text() {
    const unsigned long code = ERR_get_error();
    ERR_clear_error();
    if (code == 0) {
        return {};
    }
    if (const char* const reason = ERR_reason_error_string(code)) {
        return reason;
    }
    return "error " + std::to_string(code) + " of OpenSSL";
}

void must(bool succeeded, std::string_view what) {
    if (!succeeded) {
        throw std::runtime_error{fmt::format("cannot {}: {}", what, take_error_text())};
    }
}

certificate_pointer share(X509* certificate) {
    must(X509_up_ref(certificate) == 1, "use a certificate");
    return certificate_pointer{certificate};
}

} // namespace conclave::tls
