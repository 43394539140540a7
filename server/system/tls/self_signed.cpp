#include "server/system/tls/self_signed.hpp"

#include "common/certificates/openssl.hpp"

#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <stdexcept>

namespace conclave::tls {

namespace {

void require_step(bool succeeded) {
    if (!succeeded) {
        throw std::runtime_error{"cannot create a self-signed certificate: " + take_error_text()};
    }
}

void add_extension(X509* to, int kind, const std::string& value) {
    const std::unique_ptr<X509_EXTENSION, freed_by<X509_EXTENSION_free>> made{
        X509V3_EXT_conf_nid(nullptr, nullptr, kind, value.c_str())};
    require_step(made != nullptr && X509_add_ext(to, made.get(), -1) == 1);
}

std::string alternative_names(const std::vector<std::string>& hosts) {
    std::string names;
    for (const std::string& each : hosts) {
        names.append(names.empty() ? "" : ",")
            .append(is_address(each) ? "IP:" : "DNS:")
            .append(each);
    }
    return names;
}

template <class Write>
std::string pem_written_by(Write write) {
    const std::unique_ptr<BIO, freed_by<BIO_free>> memory{BIO_new(BIO_s_mem())};
    require_step(memory != nullptr && write(memory.get()) == 1);
    char* text = nullptr;
    const long size = BIO_get_mem_data(memory.get(), &text);
    return {text, static_cast<std::size_t>(size)};
}

} // namespace

key_and_certificate make_self_signed(const std::vector<std::string>& hosts, int year_count) {
    constexpr int days_per_year = 365;
    const key_pointer key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
    const certificate_pointer owned{X509_new()};
    X509* const made = owned.get();
    require_step(key != nullptr && made != nullptr);

    std::uint64_t serial = 0;
    require_step(RAND_bytes(reinterpret_cast<unsigned char*>(&serial), sizeof serial) == 1);
    X509_NAME* const name = X509_get_subject_name(made);
    const auto* const organization = reinterpret_cast<const unsigned char*>("etcd");
    require_step(
        X509_set_version(made, X509_VERSION_3) == 1 &&
        ASN1_INTEGER_set_uint64(X509_get_serialNumber(made), serial | 1U) == 1 &&
        X509_gmtime_adj(X509_getm_notBefore(made), 0) != nullptr &&
        X509_time_adj_ex(X509_getm_notAfter(made), year_count * days_per_year, 0, nullptr) !=
            nullptr &&
        X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC, organization, -1, -1, 0) == 1 &&
        X509_set_issuer_name(made, name) == 1 && X509_set_pubkey(made, key.get()) == 1
    );
    add_extension(made, NID_ext_key_usage, "serverAuth,clientAuth");
    add_extension(made, NID_subject_alt_name, alternative_names(hosts));
    require_step(X509_sign(made, key.get(), EVP_sha256()) > 0);
    return {
        pem_written_by([&](BIO* to) {
            return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
        }),
        pem_written_by([&](BIO* to) { return PEM_write_bio_X509(to, made); })};
}

} // namespace conclave::tls
