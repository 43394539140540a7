// PKCS12_parse is not used, because it returns only the first key, and because OpenSSL 3.0 cannot
// make it decrypt with another library context.
#include "common/certificates/pkcs12.hpp"

#include "common/certificates/store_file.hpp"

#include <fmt/format.h>
#include <openssl/provider.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace conclave::tls {

namespace {

void free_safes(STACK_OF(PKCS7) * all) {
    sk_PKCS7_pop_free(all, PKCS7_free);
}

void free_bags(STACK_OF(PKCS12_SAFEBAG) * all) {
    sk_PKCS12_SAFEBAG_pop_free(all, PKCS12_SAFEBAG_free);
}

using safes_pointer = std::unique_ptr<STACK_OF(PKCS7), freed_by<free_safes>>;
using bags_pointer = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), freed_by<free_bags>>;
using key_info_pointer = std::unique_ptr<PKCS8_PRIV_KEY_INFO, freed_by<PKCS8_PRIV_KEY_INFO_free>>;

/// A private library context that also has OpenSSL's legacy provider. That provider is a shared
/// library of the system, even if OpenSSL is linked statically, so it may be missing.
class all_ciphers {
public:
    all_ciphers() : context_(OSSL_LIB_CTX_new()) {
        must(context_ != nullptr, "set up OpenSSL");
        for_digests_.reset(OSSL_PROVIDER_load(context_.get(), "default"));
        for_ciphers_.reset(OSSL_PROVIDER_load(context_.get(), "legacy"));
        (void)take_error_text(); // `are_available` reports a failure
    }

    [[nodiscard]] bool are_available() const { return for_digests_ && for_ciphers_; }

    [[nodiscard]] OSSL_LIB_CTX* context() const { return context_.get(); }

private:
    using provider_pointer = std::unique_ptr<OSSL_PROVIDER, freed_by<OSSL_PROVIDER_unload>>;

    std::unique_ptr<OSSL_LIB_CTX, freed_by<OSSL_LIB_CTX_free>> context_;
    provider_pointer for_digests_;
    provider_pointer for_ciphers_;
};

struct pkcs12_content {
    std::vector<key_pointer> keys;
    std::vector<certificate_pointer> certificates;
    std::vector<certificate_pointer> marked; ///< those that keytool has stored as trusted
};

bool is_marked_as_trusted(const PKCS12_SAFEBAG* bag) {
    // OpenSSL 3.0 has no name for Oracle's attribute "trusted key usage".
    const std::unique_ptr<ASN1_OBJECT, freed_by<ASN1_OBJECT_free>> mark{
        OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1)};
    must(mark != nullptr, "read a PKCS12 store");
    return X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), mark.get(), -1) >= 0;
}

/// Collects the bags of one file. Its arguments must outlive it.
class pkcs12_reader {
public:
    pkcs12_reader(const store_settings& store, const std::string& password, bool reads_keys)
        : store_(store), password_(password), reads_keys_(reads_keys) {}

    pkcs12_content read(std::string_view content) {
        const auto* at = reinterpret_cast<const unsigned char*>(content.data());
        const pkcs12_pointer file{d2i_PKCS12(nullptr, &at, static_cast<long>(content.size()))};
        require(file != nullptr);
        find_passwords(file.get());
        const safes_pointer safes{PKCS12_unpack_authsafes(file.get())};
        require(safes != nullptr);
        for (int index = 0; index < sk_PKCS7_num(safes.get()); ++index) {
            read_safe(sk_PKCS7_value(safes.get(), index));
        }
        if (has_locked_key_ && found_.keys.empty()) {
            // Without a checksum, nothing has proved that the password is that of the store.
            PKCS12_mac_present(file.get()) == 1 ? fail_for_key_password(store_)
                                                : fail_for_password(store_, password_);
        }
        return std::move(found_);
    }

private:
    void require(bool is_valid) const {
        if (!is_valid) {
            (void)take_error_text(); // the reasons of the ASN.1 parser do not help an operator
            fail(store_, "it is not a valid PKCS12 file");
        }
    }

    /// PKCS12 distinguishes the empty password from none at all, which is null here. Java writes
    /// trust stores without a checksum on request, and then only decryption can tell.
    void find_passwords(PKCS12* file) {
        passwords_ = {password_.c_str(), nullptr};
        if (PKCS12_mac_present(file) == 1) {
            std::erase_if(passwords_, [file](const char* each) {
                return PKCS12_verify_mac(file, each, each == nullptr ? 0 : -1) != 1;
            });
            (void)take_error_text();
        }
        if (passwords_.empty()) {
            fail_for_password(store_, password_);
        }
    }

    void read_safe(PKCS7* safe) {
        if (PKCS7_type_is_data(safe)) {
            require(safe->d.data != nullptr);
            const bags_pointer bags{PKCS12_unpack_p7data(safe)};
            require(bags != nullptr);
            read_bags(bags.get());
        } else if (PKCS7_type_is_encrypted(safe)) {
            require(safe->d.encrypted != nullptr && safe->d.encrypted->enc_data->enc_data);
            read_bags(decrypt_bags(*safe->d.encrypted->enc_data).get());
        }
    }

    bags_pointer decrypt_bags(const PKCS7_ENC_CONTENT& from) {
        bags_pointer bags = decrypt([&from](const char* password, int size, OSSL_LIB_CTX* library) {
            const ASN1_ITEM* const type = ASN1_ITEM_rptr(PKCS12_SAFEBAGS);
            return bags_pointer{static_cast<STACK_OF(PKCS12_SAFEBAG)*>(PKCS12_item_decrypt_d2i_ex(
                from.algorithm, type, password, size, from.enc_data, 1, library, nullptr
            ))};
        });
        if (bags == nullptr) {
            fail_for_password(store_, password_);
        }
        return bags;
    }

    /// The recursion is bounded, because OpenSSL's parser limits the nesting.
    void read_bags(const STACK_OF(PKCS12_SAFEBAG) * bags) {
        for (int index = 0; index < sk_PKCS12_SAFEBAG_num(bags); ++index) {
            const PKCS12_SAFEBAG* const bag = sk_PKCS12_SAFEBAG_value(bags, index);
            const int kind = PKCS12_SAFEBAG_get_nid(bag);
            if (kind == NID_safeContentsBag) {
                read_bags(PKCS12_SAFEBAG_get0_safes(bag));
            } else if (kind == NID_certBag) {
                read_certificate(bag);
            } else if (kind == NID_keyBag && reads_keys_) {
                add_key(PKCS12_SAFEBAG_get0_p8inf(bag));
            } else if (kind == NID_pkcs8ShroudedKeyBag && reads_keys_) {
                read_encrypted_key(bag);
            }
        }
    }

    void read_certificate(const PKCS12_SAFEBAG* bag) {
        if (PKCS12_SAFEBAG_get_bag_nid(bag) != NID_x509Certificate) {
            return;
        }
        certificate_pointer certificate{PKCS12_SAFEBAG_get1_cert(bag)};
        require(certificate != nullptr);
        const ASN1_TYPE* const name = PKCS12_SAFEBAG_get0_attr(bag, NID_friendlyName);
        if (name != nullptr && ASN1_TYPE_get(name) == V_ASN1_BMPSTRING) {
            unsigned char* alias = nullptr;
            if (const int size = ASN1_STRING_to_UTF8(&alias, name->value.bmpstring); size > 0) {
                X509_alias_set1(certificate.get(), alias, size);
            }
            OPENSSL_free(alias);
            (void)take_error_text(); // only messages use the alias
        }
        if (is_marked_as_trusted(bag)) {
            found_.marked.push_back(share(certificate.get()));
        }
        found_.certificates.push_back(std::move(certificate));
    }

    void read_encrypted_key(const PKCS12_SAFEBAG* bag) {
        const key_info_pointer info =
            decrypt([bag](const char* password, int size, OSSL_LIB_CTX* library) {
                return key_info_pointer{
                    PKCS12_decrypt_skey_ex(bag, password, size, library, nullptr)};
            });
        if (info == nullptr) {
            has_locked_key_ = true;
        } else {
            add_key(info.get());
        }
    }

    /// The key belongs to the default library context, whichever one has decrypted it.
    void add_key(const PKCS8_PRIV_KEY_INFO* info) {
        key_pointer key{EVP_PKCS82PKEY(info)};
        if (key == nullptr) {
            fail(store_, fmt::format("its private key cannot be read ({})", take_error_text()));
        }
        found_.keys.push_back(std::move(key));
    }

    /// Calls `attempt` with each possible password.
    /// @return null if no password fits
    template <class Attempt>
    std::invoke_result_t<Attempt, const char*, int, OSSL_LIB_CTX*> decrypt(Attempt attempt) {
        for (const char* const each : passwords_) {
            const int size = each == nullptr ? 0 : -1;
            auto plain = attempt(each, size, ciphers_.context());
            if (take_error_text() == "unsupported" && plain == nullptr) {
                fail_for_cipher(
                    ciphers_.are_available()
                        ? "a cipher that OpenSSL does not have;"
                        : "an outdated cipher, and OpenSSL's legacy provider (legacy.so) cannot be "
                          "loaded; install it and name its directory in OPENSSL_MODULES, or"
                );
            }
            if (plain != nullptr) {
                return plain;
            }
        }
        return nullptr;
    }

    [[noreturn]] void fail_for_cipher(std::string_view problem) const {
        fail(
            store_,
            fmt::format(
                "it is encrypted with {} convert the store with Java 17 or later: keytool "
                "-importkeystore -srckeystore {} -deststoretype PKCS12 -destkeystore store.p12",
                problem,
                store_.location
            )
        );
    }

    const store_settings& store_;
    const std::string& password_;
    bool reads_keys_;
    std::vector<const char*> passwords_; ///< those that may decrypt the file
    all_ciphers ciphers_;
    bool has_locked_key_ = false;
    pkcs12_content found_;
};

/// PKCS12 does not record which certificates form a chain, so Java follows the names of the
/// issuers. Every certificate with such a name is taken, because a CA may be cross-signed.
std::vector<certificate_pointer>
find_issuers(X509* of, const std::vector<certificate_pointer>& candidates) {
    std::vector<X509*> chain{of};
    std::vector<certificate_pointer> issuers;
    for (std::size_t index = 0; index < chain.size(); ++index) {
        const X509_NAME* const wanted = X509_get_issuer_name(chain[index]);
        for (const certificate_pointer& each : candidates) {
            const auto is_same = [&each](const X509* taken) {
                return X509_cmp(taken, each.get()) == 0;
            };
            if (X509_NAME_cmp(X509_get_subject_name(each.get()), wanted) == 0 &&
                std::none_of(chain.begin(), chain.end(), is_same)) {
                chain.push_back(each.get());
                issuers.push_back(share(each.get()));
            }
        }
    }
    return issuers;
}

} // namespace

std::vector<own_identity> read_pkcs12_keys(
    const store_settings& store, std::string_view content, const std::string& password
) {
    pkcs12_content file = pkcs12_reader{store, password, true}.read(content);
    std::vector<own_identity> found;
    for (key_pointer& key : file.keys) {
        own_identity& entry = found.emplace_back();
        entry.key = std::move(key);
        for (const certificate_pointer& each : file.certificates) {
            if (X509_check_private_key(each.get(), entry.key.get()) == 1) {
                entry.certificate = share(each.get());
                entry.intermediates = find_issuers(each.get(), file.certificates);
                break;
            }
        }
    }
    (void)take_error_text(); // of the pairs that do not match
    return found;
}

trust read_pkcs12_trust(
    const store_settings& store, std::string_view content, const std::string& password
) {
    pkcs12_content file = pkcs12_reader{store, password, false}.read(content);
    return {std::move(file.marked.empty() ? file.certificates : file.marked), {}};
}

} // namespace conclave::tls
