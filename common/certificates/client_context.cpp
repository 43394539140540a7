#include "common/certificates/client_context.hpp"

#include "common/certificates/namesakes.hpp"
#include "common/certificates/reloader.hpp"
#include "common/certificates/store.hpp"

#include <openssl/pem.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <utility>

namespace conclave::tls {

namespace {

using store_pointer = std::unique_ptr<X509_STORE, freed_by<X509_STORE_free>>;

struct client_material {
    trust authorities;
    own_identity own;
};

std::string prompt_for_password() {
    std::array<char, PEM_BUFSIZE> typed{};
    const int size = PEM_def_callback(typed.data(), PEM_BUFSIZE, 0, nullptr);
    return {typed.data(), static_cast<std::size_t>(std::max(size, 0))};
}

/// The application may change its working directory before the files are read again.
client_files with_absolute_paths(client_files files) {
    for (std::string* each : {&files.trusted, &files.certificate, &files.private_key}) {
        if (!each->empty()) {
            *each = std::filesystem::absolute(*each).string();
        }
    }
    return files;
}

bool contains(const trust& in, const X509* wanted) {
    return std::any_of(in.certificates.begin(), in.certificates.end(), [wanted](const auto& each) {
        return X509_cmp(each.get(), wanted) == 0;
    });
}

bool contains(const trust& in, const X509_CRL* wanted) {
    return std::any_of(in.revocations.begin(), in.revocations.end(), [wanted](const auto& each) {
        return X509_CRL_match(each.get(), wanted) == 0;
    });
}

/// Copies what the application has added to a store that was filled with `loaded`.
bool copy_additions(X509_STORE* from, const trust& loaded, X509_STORE* to) {
    X509_STORE_set_verify_cb(to, X509_STORE_get_verify_cb(from));
    if (X509_STORE_set1_param(to, X509_STORE_get0_param(from)) != 1 || X509_STORE_lock(from) != 1) {
        return false;
    }
    bool is_copied = true;
    const STACK_OF(X509_OBJECT)* const all = X509_STORE_get0_objects(from);
    for (int index = 0; is_copied && index < sk_X509_OBJECT_num(all); ++index) {
        const X509_OBJECT* const each = sk_X509_OBJECT_value(all, index);
        if (X509* const certificate = X509_OBJECT_get0_X509(each)) {
            is_copied = contains(loaded, certificate) || X509_STORE_add_cert(to, certificate) == 1;
        } else if (X509_CRL* const list = X509_OBJECT_get0_X509_CRL(each)) {
            is_copied = contains(loaded, list) || X509_STORE_add_crl(to, list) == 1;
        }
    }
    X509_STORE_unlock(from);
    return is_copied;
}

int find_issuer(X509** issuer, X509_STORE_CTX* check, X509* certificate);

bool replace_trust(SSL* connection, const trust& first, const trust& renewed) {
    const store_pointer store{X509_STORE_new()};
    if (store == nullptr || !try_add_trust(store.get(), renewed)) {
        return false;
    }
    X509_STORE_set_get_issuer(store.get(), &find_issuer);
    X509_STORE* const of_context = SSL_CTX_get_cert_store(SSL_get_SSL_CTX(connection));
    return copy_additions(of_context, first, store.get()) &&
           SSL_set1_verify_cert_store(connection, store.get()) == 1 &&
           SSL_set1_chain_cert_store(connection, store.get()) == 1;
}

/// OpenSSL cannot check the revocation of a trust anchor that is not a root.
void require_root_for_revocation(SSL* connection) {
    X509_STORE* const store = SSL_CTX_get_cert_store(SSL_get_SSL_CTX(connection));
    const unsigned long flags = X509_VERIFY_PARAM_get_flags(SSL_get0_param(connection)) |
                                X509_VERIFY_PARAM_get_flags(X509_STORE_get0_param(store));
    if ((flags & X509_V_FLAG_CRL_CHECK_ALL) != 0) {
        X509_VERIFY_PARAM_clear_flags(SSL_get0_param(connection), X509_V_FLAG_PARTIAL_CHAIN);
    }
}

bool replace_identity(SSL* connection, const own_identity& own) {
    SSL_certs_clear(connection); // OpenSSL would keep the old key beside one of another type
    return SSL_use_cert_and_key(connection, own.certificate.get(), own.key.get(), nullptr, 1) ==
               1 &&
           std::all_of(own.intermediates.begin(), own.intermediates.end(), [&](const auto& each) {
               return SSL_add1_chain_cert(connection, each.get()) == 1;
           });
}

/// The files of one context, which owns this object. The CA file and the identity are reloaded
/// separately, because they are renewed separately.
class renewable_files {
public:
    renewable_files(SSL_CTX* context, const client_files& files)
        : trust_store_{files.trusted, files.password}
        , key_store_{files.certificate, files.password, {}, {}, files.private_key}
        , trust_reloader_(files_of(trust_store_), "client")
        , key_reloader_(files_of(key_store_), "client") {
        must(X509_STORE_up_ref(SSL_CTX_get_cert_store(context)) == 1, "set up TLS");
        first_store_.reset(SSL_CTX_get_cert_store(context));
        if (files.trusted.empty()) {
            must(
                SSL_CTX_set_default_verify_paths(context) == 1, "use the certificates of the system"
            );
        } else {
            first_.authorities = load_trust(trust_store_);
            must(
                try_add_trust(SSL_CTX_get_cert_store(context), first_.authorities),
                "use " + files.trusted
            );
        }
        first_.own = load_first_identity();
        use_identity(context, first_.own, files.certificate);
    }

    bool renew(SSL* connection) {
        require_root_for_revocation(connection);
        const std::lock_guard lock{mutex_};
        trust_reloader_.reload_if_changed([this] { renewed_trust_ = load_trust(trust_store_); });
        const bool has_loaded_identity =
            first_.own.key && first_.own.certificate &&
            SSL_get_certificate(connection) == first_.own.certificate.get();
        if (has_loaded_identity) {
            key_reloader_.reload_if_changed([&] {
                reload_identity(SSL_get_security_level(connection));
            });
        }
        return (!renewed_trust_ || !uses_first_store(connection) ||
                replace_trust(connection, first_.authorities, *renewed_trust_)) &&
               (!renewed_own_ || !has_loaded_identity || replace_identity(connection, *renewed_own_)
               );
    }

    /// Searches the directories that the application has added, which no other store can copy.
    bool find_added_issuer(X509** issuer, X509* certificate) const {
        const std::unique_ptr<X509_STORE_CTX, freed_by<X509_STORE_CTX_free>> search{
            X509_STORE_CTX_new()};
        if (search == nullptr ||
            X509_STORE_CTX_init(search.get(), first_store_.get(), certificate, nullptr) != 1 ||
            X509_STORE_CTX_get1_issuer(issuer, search.get(), certificate) != 1) {
            return false;
        }
        if (contains(first_.authorities, *issuer)) { // the renewal has withdrawn it
            X509_free(std::exchange(*issuer, nullptr));
        }
        return *issuer != nullptr;
    }

private:
    /// False if the application has put a store of its own in the place of the CA file.
    bool uses_first_store(SSL* connection) const {
        X509_STORE* own = nullptr;
#ifdef SSL_get0_verify_cert_store // since OpenSSL 3.0.4
        SSL_get0_verify_cert_store(connection, &own);
#endif
        return own == nullptr &&
               SSL_CTX_get_cert_store(SSL_get_SSL_CTX(connection)) == first_store_.get();
    }

    /// An application may name only one half of its identity, and set the other in the context.
    own_identity load_first_identity() {
        if (key_store_.key_file.empty()) {
            return key_store_.location.empty() ? own_identity{} : load_chain(key_store_);
        }
        store_settings prompting = key_store_;
        prompting.ask_for_password = [this] {
            return key_store_.password = prompt_for_password();
        };
        return prompting.location.empty() ? own_identity{load_key(prompting), {}, {}}
                                          : load_own_identity(prompting);
    }

    /// The trial rejects a key that is too weak before it replaces a usable one.
    void reload_identity(int security_level) {
        own_identity own = load_own_identity(key_store_);
        const context_pointer trial{SSL_CTX_new(TLS_client_method())};
        must(trial != nullptr, "set up TLS");
        SSL_CTX_set_security_level(trial.get(), security_level);
        use_identity(trial.get(), own, key_store_.location);
        renewed_own_ = std::move(own);
    }

    store_settings trust_store_;
    store_settings key_store_;
    client_material first_;
    store_pointer first_store_;

    /// Guards the members below. Sessions on different threads may share a context, and the library
    /// has no thread of its own that could do the reloading for them.
    std::mutex mutex_;
    reloader trust_reloader_;
    reloader key_reloader_;
    std::optional<trust> renewed_trust_;
    std::optional<own_identity> renewed_own_;
};

int slot_of_files() {
    const auto free_files = [](void*, void* files, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<renewable_files*>(files);
    };
    static const int slot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_files);
    return slot;
}

renewable_files* files_of_connection(const SSL* connection) {
    return static_cast<renewable_files*>(
        SSL_CTX_get_ex_data(SSL_get_SSL_CTX(connection), slot_of_files())
    );
}

int find_issuer(X509** issuer, X509_STORE_CTX* check, X509* certificate) {
    const int found = find_signer(issuer, check, certificate);
    const auto* const connection = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx())
    );
    if (found != 0 || connection == nullptr) {
        return found;
    }
    return files_of_connection(connection)->find_added_issuer(issuer, certificate) ? 1 : 0;
}

} // namespace

void set_up_client(SSL_CTX* context, const client_files& files) {
    must(context != nullptr, "set up TLS");
    SSL_CTX_set_options(
        context, SSL_OP_ALL | SSL_OP_NO_SSLv3 | SSL_OP_NO_TLSv1 | SSL_OP_NO_TLSv1_1
    );
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
    // The CA file may have an intermediate CA without its root. As a flag of the store, this would
    // also shorten the chain that OpenSSL completes from the CA file and sends to the server.
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
    auto loaded = std::make_unique<renewable_files>(context, with_absolute_paths(files));
    must(SSL_CTX_set_ex_data(context, slot_of_files(), loaded.release()) == 1, "set up TLS");
}

bool use_renewed_files(SSL* connection) {
    renewable_files* const files = files_of_connection(connection);
    return files == nullptr || files->renew(connection);
}

} // namespace conclave::tls
