#include "server/system/tls/go_rules.hpp"

#include <conclave/text.hpp>

#include <openssl/x509v3.h>

#include <algorithm>
#include <vector>

namespace conclave::tls {

namespace {

void free_certificates(STACK_OF(X509) * all) {
    sk_X509_pop_free(all, X509_free);
}

using certificates_pointer = std::unique_ptr<STACK_OF(X509), freed_by<free_certificates>>;

/// Searches from the peer's certificate towards a trusted one.
class chain_search {
public:
    chain_search(X509_STORE_CTX* check, bool is_of_client, int security_bits)
        : check_(check)
        , usage_(is_of_client ? XKU_SSL_CLIENT : XKU_SSL_SERVER)
        , security_bits_(security_bits) {}

    bool has_chain() {
        X509* const first = X509_STORE_CTX_get0_cert(check_);
        chain_ = {first};
        return is_usable(first) && (is_trusted(first) || can_continue());
    }

    /// Replaces the chain at which OpenSSL has given up, because revocation looks at it.
    void record_chain() const {
        certificates_pointer found{sk_X509_new_reserve(nullptr, static_cast<int>(chain_.size()))};
        must(found != nullptr, "verify a certificate");
        for (X509* const each : chain_) {
            sk_X509_push(found.get(), share(each).release());
        }
        X509_STORE_CTX_set0_verified_chain(check_, found.release());
    }

private:
    [[nodiscard]] certificates_pointer trusted_with(const X509_NAME* subject) const {
        return certificates_pointer{X509_STORE_CTX_get1_certs(check_, subject)};
    }

    [[nodiscard]] bool is_trusted(X509* which) const {
        const certificates_pointer same_name = trusted_with(X509_get_subject_name(which));
        for (int index = 0; index < sk_X509_num(same_name.get()); ++index) {
            if (X509_cmp(sk_X509_value(same_name.get(), index), which) == 0) {
                return true;
            }
        }
        return false;
    }

    [[nodiscard]] bool is_usable(X509* which) const {
        const EVP_PKEY* const key = X509_get0_pubkey(which);
        const int use = usage_ == XKU_SSL_CLIENT ? X509_TRUST_SSL_CLIENT : X509_TRUST_SSL_SERVER;
        return X509_check_trust(which, use, 0) != X509_TRUST_REJECTED &&
               (X509_get_extension_flags(which) & (EXFLAG_INVALID | EXFLAG_CRITICAL)) == 0 &&
               X509_cmp_current_time(X509_get0_notBefore(which)) < 0 &&
               X509_cmp_current_time(X509_get0_notAfter(which)) > 0 &&
               (X509_get_extended_key_usage(which) & (usage_ | XKU_ANYEKU)) != 0 &&
               key != nullptr && EVP_PKEY_get_security_bits(key) >= security_bits_;
    }

    /// Only a trusted certificate of version 1 may sign without saying that it is an authority.
    [[nodiscard]] bool may_sign(X509* issuer, bool is_root) const {
        const std::uint32_t flags = X509_get_extension_flags(issuer);
        const long path_length = X509_get_pathlen(issuer);
        return ((flags & EXFLAG_CA) != 0 || (is_root && (flags & EXFLAG_V1) != 0)) &&
               (X509_get_key_usage(issuer) & KU_KEY_CERT_SIGN) != 0 &&
               (path_length < 0 || std::ssize(chain_) - 1 <= path_length);
    }

    [[nodiscard]] bool permits_names(X509* issuer) const {
        const std::unique_ptr<NAME_CONSTRAINTS, freed_by<NAME_CONSTRAINTS_free>> limits{
            static_cast<NAME_CONSTRAINTS*>(
                X509_get_ext_d2i(issuer, NID_name_constraints, nullptr, nullptr)
            )};
        const auto is_permitted = [&](X509* each) {
            return NAME_CONSTRAINTS_check(each, limits.get()) == X509_V_OK;
        };
        // The common name counts as a host here, although not in Go.
        return limits == nullptr ||
               (std::ranges::all_of(chain_, is_permitted) &&
                NAME_CONSTRAINTS_check_CN(chain_.front(), limits.get()) == X509_V_OK);
    }

    bool is_next(X509* issuer, bool is_root) {
        X509* const last = chain_.back();
        const auto is_issuer = [issuer](X509* each) {
            return X509_cmp(each, issuer) == 0;
        };
        int bits = 0;
        return X509_NAME_cmp(X509_get_issuer_name(last), X509_get_subject_name(issuer)) == 0 &&
               std::ranges::none_of(chain_, is_issuer) && --attempt_count_ >= 0 &&
               is_usable(issuer) && may_sign(issuer, is_root) &&
               X509_get_signature_info(last, nullptr, nullptr, &bits, nullptr) == 1 &&
               bits >= security_bits_ && X509_verify(last, X509_get0_pubkey(issuer)) == 1 &&
               permits_names(issuer);
    }

    bool can_continue() {
        const certificates_pointer roots = trusted_with(X509_get_issuer_name(chain_.back()));
        for (int index = 0; index < sk_X509_num(roots.get()); ++index) {
            if (X509* const root = sk_X509_value(roots.get(), index); is_next(root, true)) {
                chain_.push_back(root); // the trust store keeps it alive
                return true;
            }
        }
        const STACK_OF(X509)* const sent = X509_STORE_CTX_get0_untrusted(check_);
        for (int index = 0; index < sk_X509_num(sent); ++index) {
            if (X509* const issuer = sk_X509_value(sent, index); is_next(issuer, false)) {
                chain_.push_back(issuer);
                if (can_continue()) {
                    return true;
                }
                chain_.pop_back();
            }
        }
        return false;
    }

    X509_STORE_CTX* check_;
    std::uint32_t usage_;
    int security_bits_;
    std::vector<X509*> chain_;
    int attempt_count_ = 20; ///< bounds the signatures that a stranger can have checked
};

} // namespace

bool has_chain_for_go(X509_STORE_CTX* check, bool is_of_client, int security_bits) {
    chain_search search{check, is_of_client, security_bits};
    if (!search.has_chain()) {
        return false;
    }
    search.record_chain();
    return true;
}

bool has_name_for_go(X509* certificate, std::string_view host) {
    if (host.starts_with('[') && host.ends_with(']')) {
        host = host.substr(1, host.size() - 2);
    }
    host.remove_suffix(host.ends_with('.') ? 1 : 0);
    const std::string wanted = text::lower_case(host);
    if (is_address(wanted)) {
        return X509_check_ip_asc(certificate, wanted.c_str(), 0) == 1;
    }
    const std::size_t dot = wanted.find('.');
    const bool has_parent = dot != 0 && dot != std::string::npos;
    const std::unique_ptr<GENERAL_NAMES, freed_by<GENERAL_NAMES_free>> names{
        static_cast<GENERAL_NAMES*>(
            X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)
        )};
    for (int index = 0; index < sk_GENERAL_NAME_num(names.get()); ++index) {
        int kind = 0;
        const auto* const value = static_cast<const ASN1_STRING*>(
            GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), index), &kind)
        );
        if (kind != GEN_DNS) {
            continue;
        }
        const std::string name = text::lower_case(
            {reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
             static_cast<std::size_t>(ASN1_STRING_length(value))}
        );
        if (name == wanted || (has_parent && name == "*" + wanted.substr(dot))) {
            return true;
        }
    }
    return false;
}

} // namespace conclave::tls
