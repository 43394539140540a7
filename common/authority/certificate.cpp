#include "common/authority/certificate.hpp"

#include "common/certificates/store.hpp"
#include "common/certificates/subject_name.hpp"

#include <conclave/tenant.hpp>

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <stdexcept>

namespace conclave::authority {

namespace {

using tls::must;

constexpr int authority_validity_days = 20 * 365;

struct extension {
    int type;
    std::string value;
};

/// Returns what `write` puts into a BIO.
template <class Write>
std::string pem_of(Write write) {
    const tls::bio_pointer to{BIO_new(BIO_s_mem())};
    must(to && write(to.get()) == 1, "encode a key or a certificate");
    char* data = nullptr;
    const long size = BIO_ctrl(to.get(), BIO_CTRL_INFO, 0, static_cast<void*>(&data));
    return {data, static_cast<std::size_t>(size)};
}

certificate describe(X509* of) {
    std::array<unsigned char, 32> digest{};
    std::tm expiry{};
    must(
        X509_digest(of, EVP_sha256(), digest.data(), nullptr) == 1 &&
            ASN1_TIME_to_tm(X509_get0_notAfter(of), &expiry) == 1,
        "read a certificate"
    );
    return {
        pem_of([of](BIO* to) { return PEM_write_bio_X509(to, of); }),
        fmt::format("{:02x}", fmt::join(digest, "")),
        tls::subject_text(X509_get_subject_name(of)),
        tls::common_name(X509_get_subject_name(of)),
        ::timegm(&expiry),
        X509_check_ca(of) != 0,
        tls::tenant_in(X509_get_subject_name(of))};
}

credential describe(const tls::own_identity& of) {
    const auto write_key = [&of](BIO* to) {
        return PEM_write_bio_PrivateKey(to, of.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    };
    return {pem_of(write_key), describe(of.certificate.get())};
}

void set_validity(X509* of, int days, const tls::own_identity* signer) {
    constexpr int clock_skew_days = 1;
    must(
        X509_time_adj_ex(X509_getm_notBefore(of), -clock_skew_days, 0, nullptr) != nullptr &&
            X509_time_adj_ex(X509_getm_notAfter(of), days, 0, nullptr) != nullptr,
        "set the validity of a certificate"
    );
    // The expiry date must be the day on which the certificate stops working.
    const ASN1_TIME* const last = X509_get0_notAfter(signer ? signer->certificate.get() : of);
    if (ASN1_TIME_compare(last, X509_get0_notAfter(of)) < 0) {
        must(X509_set1_notAfter(of, last) == 1, "set the validity of a certificate");
    }
}

bool try_add_attribute(X509_NAME* to, const char* type, const std::string& value) {
    const auto* const octets = reinterpret_cast<const unsigned char*>(value.c_str());
    return X509_NAME_add_entry_by_txt(to, type, MBSTRING_UTF8, octets, -1, -1, 0) == 1;
}

void set_names(X509* of, const client_name& holder, X509* issuer) {
    std::uint64_t serial = 0;
    X509_NAME* const subject = X509_get_subject_name(of);
    must(
        RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1 &&
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(of), serial | 1U) == 1 &&
            (holder.tenant.empty() ||
             try_add_attribute(subject, "OU", std::string{tenant_unit_prefix} + holder.tenant)) &&
            try_add_attribute(subject, "CN", holder.name) &&
            X509_set_issuer_name(of, X509_get_subject_name(issuer)) == 1,
        "name a certificate"
    );
}

/// P-256 is the curve that Java 8, Go and OpenSSL all accept.
/// @param signer  null for a certificate that signs itself
credential create(
    const client_name& name,
    int days,
    std::vector<extension> extensions,
    const tls::own_identity* signer
) {
    tls::own_identity made{
        tls::key_pointer{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")},
        tls::certificate_pointer{X509_new()},
        {}};
    X509* const own = made.certificate.get();
    must(
        made.key && own != nullptr && X509_set_version(own, X509_VERSION_3) == 1 &&
            X509_set_pubkey(own, made.key.get()) == 1,
        "create a private key"
    );
    const tls::own_identity& issuer = signer != nullptr ? *signer : made;
    set_names(own, name, issuer.certificate.get());
    set_validity(own, days, signer);
    // Python 3.13 refuses certificates without the two identifiers.
    extensions.push_back({NID_subject_key_identifier, "hash"});
    extensions.push_back({NID_authority_key_identifier, "keyid:always"});
    X509V3_CTX context{};
    X509V3_set_ctx(&context, issuer.certificate.get(), own, nullptr, nullptr, 0);
    for (const extension& each : extensions) {
        const std::unique_ptr<X509_EXTENSION, tls::freed_by<X509_EXTENSION_free>> added{
            X509V3_EXT_conf_nid(nullptr, &context, each.type, each.value.c_str())};
        must(added && X509_add_ext(own, added.get(), -1) == 1, "add a certificate extension");
    }
    must(X509_sign(own, issuer.key.get(), EVP_sha256()) > 0, "sign a certificate");
    return describe(made);
}

credential issue(
    const std::filesystem::path& authority,
    const client_name& name,
    int days,
    std::vector<extension> extensions
) {
    const tls::own_identity signer = tls::load_own_identity({authority.string()});
    extensions.push_back({NID_basic_constraints, "critical,CA:FALSE"});
    extensions.push_back({NID_key_usage, "critical,digitalSignature"});
    return create(name, days, std::move(extensions), &signer);
}

X509* find_holder(const tls::trust& in, const std::filesystem::path& file) {
    // By default, `openssl req -CA` marks every certificate as a CA's, but gives it no key usage.
    const auto found = std::ranges::find_if(in.certificates, [](const auto& each) {
        return X509_check_ca(each.get()) == 0 ||
               (X509_get_extension_flags(each.get()) & (EXFLAG_SI | EXFLAG_KUSAGE)) == 0;
    });
    if (found == in.certificates.end()) {
        throw std::runtime_error{fmt::format(
            "{} holds only CA certificates: name the certificate of a client", file.string()
        )};
    }
    return found->get();
}

void free_list(STACK_OF(X509) * list) {
    sk_X509_free(list);
}

} // namespace

std::string certificate::expiry_date() const {
    std::tm parts{};
    ::gmtime_r(&expiry, &parts);
    return fmt::format("{}-{:02}-{:02}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday);
}

credential create_authority(const std::string& title) {
    return create(
        {fmt::format("{} {}", title, random_digits(4))},
        authority_validity_days,
        {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
         {NID_key_usage, "critical,keyCertSign,cRLSign"}},
        nullptr
    );
}

credential
issue_for_client(const std::filesystem::path& authority, const client_name& holder, int days) {
    return issue(authority, holder, days, {{NID_ext_key_usage, "clientAuth"}});
}

credential issue_for_server(
    const std::filesystem::path& authority, const std::vector<std::string>& hosts, int days
) {
    std::string names;
    for (const std::string& each : hosts) {
        names += fmt::format("{}:{},", tls::is_address(each) ? "IP" : "DNS", each);
    }
    names.pop_back();
    return issue(
        authority,
        {hosts.front().substr(0, ub_common_name)},
        days,
        {{NID_ext_key_usage, "serverAuth,clientAuth"}, {NID_subject_alt_name, names}}
    );
}

credential read_credential(const std::filesystem::path& file) {
    return describe(tls::load_own_identity({file.string()}));
}

std::vector<certificate> read_certificates(const std::filesystem::path& file) {
    const tls::trust read = tls::load_trust({file.string()});
    std::vector<certificate> found;
    found.reserve(read.certificates.size());
    for (const tls::certificate_pointer& each : read.certificates) {
        found.push_back(describe(each.get()));
    }
    return found;
}

certificate read_holder(const std::filesystem::path& file) {
    return describe(find_holder(tls::load_trust({file.string()}), file));
}

std::string
objection_to_client(const std::filesystem::path& file, const std::filesystem::path& trusted) {
    const tls::trust shown = tls::load_trust({file.string()});
    const std::unique_ptr<STACK_OF(X509), tls::freed_by<free_list>> chain{sk_X509_new_null()};
    for (const tls::certificate_pointer& each : shown.certificates) {
        must(chain && sk_X509_push(chain.get(), each.get()) > 0, "verify a certificate");
    }
    const std::unique_ptr<X509_STORE, tls::freed_by<X509_STORE_free>> store{X509_STORE_new()};
    const std::unique_ptr<X509_STORE_CTX, tls::freed_by<X509_STORE_CTX_free>> check{
        X509_STORE_CTX_new()};
    X509* const holder = find_holder(shown, file);
    must(
        store && check && tls::try_add_trust(store.get(), tls::load_trust({trusted.string()})) &&
            X509_STORE_CTX_init(check.get(), store.get(), holder, chain.get()) == 1 &&
            X509_STORE_CTX_set_purpose(check.get(), X509_PURPOSE_SSL_CLIENT) == 1,
        "verify a certificate"
    );
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN);
    return X509_verify_cert(check.get()) == 1
               ? ""
               : X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get()));
}

std::string random_digits(std::size_t byte_count) {
    std::vector<unsigned char> drawn(byte_count);
    must(RAND_bytes(drawn.data(), static_cast<int>(drawn.size())) == 1, "draw random numbers");
    return fmt::format("{:02x}", fmt::join(drawn, ""));
}

} // namespace conclave::authority
