#include "common/authority/java_stores.hpp"

#include "common/certificates/store.hpp"

#include <fmt/format.h>

namespace conclave::authority {

namespace {

constexpr int unencrypted = -1;

/// Java ignores a certificate without a key unless it has this attribute.
constexpr const char* trusted_usage_attribute = "2.16.840.1.113894.746875.1.1";

void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

void free_safes(STACK_OF(PKCS7) * safes) {
    sk_PKCS7_pop_free(safes, PKCS7_free);
}

/// Java before 8u301 knows only SHA-1 for the checksum, and only 3DES for the key.
std::string sealed(const tls::pkcs12_pointer& store) {
    unsigned char* encoded = nullptr;
    const bool has_checksum =
        store &&
        PKCS12_set_mac(
            store.get(), java_store_password, -1, nullptr, 0, PKCS12_DEFAULT_ITER, EVP_sha1()
        ) == 1;
    const int size = has_checksum ? i2d_PKCS12(store.get(), &encoded) : 0;
    tls::must(size > 0, "create a PKCS12 store");
    std::string content(encoded, encoded + size);
    OPENSSL_free(encoded);
    return content;
}

} // namespace

std::string java_key_store(const std::filesystem::path& key_and_certificate) {
    constexpr int without_checksum = -1;
    const tls::own_identity own = tls::load_own_identity({key_and_certificate.string()});
    return sealed(tls::pkcs12_pointer{PKCS12_create(
        java_store_password,
        "client",
        own.key.get(),
        own.certificate.get(),
        nullptr,
        NID_pbe_WithSHA1And3_Key_TripleDES_CBC,
        unencrypted,
        PKCS12_DEFAULT_ITER,
        without_checksum,
        0
    )});
}

std::string java_trust_store(const std::filesystem::path& certificates) {
    const tls::trust trusted = tls::load_trust({certificates.string()});
    const std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), tls::freed_by<free_bags>> bags{
        sk_PKCS12_SAFEBAG_new_null()};
    const std::unique_ptr<STACK_OF(PKCS7), tls::freed_by<free_safes>> safes{sk_PKCS7_new_null()};
    tls::must(bags && safes, "create a PKCS12 store");
    auto* bag_list = bags.get();
    auto* safe_list = safes.get();
    // With the size -1, OpenSSL takes the value of an attribute for an object of the given type.
    const auto* const any_usage =
        reinterpret_cast<const unsigned char*>(OBJ_nid2obj(NID_anyExtendedKeyUsage));
    for (int number = 0; const tls::certificate_pointer& each : trusted.certificates) {
        PKCS12_SAFEBAG* const bag = PKCS12_add_cert(&bag_list, each.get());
        tls::must(
            bag != nullptr &&
                PKCS12_add_friendlyname_asc(bag, fmt::format("ca-{}", ++number).c_str(), -1) == 1 &&
                PKCS12_add1_attr_by_txt(
                    bag, trusted_usage_attribute, V_ASN1_OBJECT, any_usage, -1
                ) == 1,
            "add a certificate to a PKCS12 store"
        );
    }
    tls::must(
        PKCS12_add_safe(&safe_list, bag_list, unencrypted, 0, nullptr) == 1, "create a PKCS12 store"
    );
    return sealed(tls::pkcs12_pointer{PKCS12_add_safes(safe_list, 0)});
}

} // namespace conclave::authority
