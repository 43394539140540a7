#include "server/system/tls/context.hpp"

#include "common/certificates/store.hpp"
#include "server/system/tls/certificate_filter.hpp"
#include "server/system/tls/go_rules.hpp"

#include <fmt/format.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <stdexcept>

namespace conclave::tls {

namespace {

/// Certificates between a peer's own and one that is believed.
constexpr int chain_length_max = 10;

void set_behaviour(SSL_CTX* to) {
    SSL_CTX_set_options(
        to,
        SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
            SSL_OP_CIPHER_SERVER_PREFERENCE |
            SSL_OP_IGNORE_UNEXPECTED_EOF // frames show by themselves whether one is cut off
    );
    SSL_CTX_set_session_cache_mode(to, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(to, 0);
    SSL_CTX_set_mode(
        to,
        SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
            SSL_MODE_RELEASE_BUFFERS // an idle connection holds no buffers
    );
    // Without it, a flood of records without data cannot keep a read from returning.
    SSL_CTX_clear_mode(to, SSL_MODE_AUTO_RETRY);
    SSL_CTX_set_read_ahead(to, 1);
    SSL_CTX_set_dh_auto(to, 1);
}

int version_of(const std::string& protocol) {
    if (protocol == "TLSv1.2") {
        return TLS1_2_VERSION;
    }
    if (protocol == "TLSv1.3") {
        return TLS1_3_VERSION;
    }
    throw std::runtime_error{
        fmt::format("the protocol {} is not supported: use TLSv1.2 or TLSv1.3", protocol)};
}

void set_protocols(SSL_CTX* to, const std::vector<std::string>& protocols) {
    int lowest = TLS1_3_VERSION;
    int highest = TLS1_2_VERSION;
    for (const std::string& each : protocols) {
        lowest = std::min(lowest, version_of(each));
        highest = std::max(highest, version_of(each));
    }
    if (protocols.empty()) {
        std::swap(lowest, highest);
    }
    must(
        SSL_CTX_set_min_proto_version(to, lowest) == 1 &&
            SSL_CTX_set_max_proto_version(to, highest) == 1,
        "set the versions of TLS"
    );
}

void append(std::string& list, std::string_view suite) {
    list += list.empty() ? "" : ":";
    list += suite;
}

/// Java and the standard have one name for each suite, OpenSSL another one before TLS 1.3.
std::string openssl_name(const std::string& suite) {
    const std::string_view found = OPENSSL_cipher_name(suite.c_str());
    return found == "(NONE)" ? suite : std::string{found};
}

void set_cipher_suites(SSL_CTX* to, const std::vector<std::string>& suites) {
    if (suites.empty()) {
        return;
    }
    std::string newer; // of TLS 1.3
    std::string older;
    for (const std::string& each : suites) {
        const std::string name = openssl_name(each);
        const bool is_newer = name.starts_with("TLS_");
        append(is_newer ? newer : older, name);
        const bool is_known = is_newer ? SSL_CTX_set_ciphersuites(to, name.c_str()) == 1
                                       : SSL_CTX_set_cipher_list(to, name.c_str()) == 1;
        if (!is_known) {
            (void)take_error_text();
            throw std::runtime_error{fmt::format("there is no cipher suite {}", each)};
        }
    }
    // A version none of whose suites are wanted is not wanted either.
    if (newer.empty()) {
        must(SSL_CTX_set_max_proto_version(to, TLS1_2_VERSION) == 1, "set the versions of TLS");
    } else {
        must(SSL_CTX_set_ciphersuites(to, newer.c_str()) == 1, "set the cipher suites");
    }
    if (older.empty()) {
        must(SSL_CTX_set_min_proto_version(to, TLS1_3_VERSION) == 1, "set the versions of TLS");
    } else {
        must(SSL_CTX_set_cipher_list(to, older.c_str()) == 1, "set the cipher suites");
    }
}

/// Passes over what the revocation lists say, or fail to say, of the last certificate of a chain.
/// That one is believed because it stands in the trust store: its list would have to come from an
/// issuer who need not be known here. Java never looks for it either.
int pass_over_anchor(int is_fine, X509_STORE_CTX* check) {
    constexpr std::array<int, 13> of_revocation{
        X509_V_ERR_UNABLE_TO_GET_CRL,
        X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER,
        X509_V_ERR_UNABLE_TO_DECRYPT_CRL_SIGNATURE,
        X509_V_ERR_CRL_SIGNATURE_FAILURE,
        X509_V_ERR_CRL_NOT_YET_VALID,
        X509_V_ERR_CRL_HAS_EXPIRED,
        X509_V_ERR_ERROR_IN_CRL_LAST_UPDATE_FIELD,
        X509_V_ERR_ERROR_IN_CRL_NEXT_UPDATE_FIELD,
        X509_V_ERR_CERT_REVOKED,
        X509_V_ERR_KEYUSAGE_NO_CRL_SIGN,
        X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION,
        X509_V_ERR_DIFFERENT_CRL_SCOPE,
        X509_V_ERR_CRL_PATH_VALIDATION_ERROR,
    };
    const int error = X509_STORE_CTX_get_error(check);
    const int last = sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1;
    if (is_fine == 1 || X509_STORE_CTX_get_error_depth(check) != last ||
        std::find(of_revocation.begin(), of_revocation.end(), error) == of_revocation.end()) {
        return is_fine;
    }
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
}

void believe(SSL_CTX* to, const trust& whom, bool checks_revocation) {
    X509_STORE* const store = SSL_CTX_get_cert_store(to);
    must(try_add_trust(store, whom), "use the trust store");
    for (const certificate_pointer& each : whom.certificates) {
        must(SSL_CTX_add_client_CA(to, each.get()) == 1, "use a certificate");
    }
    // As in Java, whatever stands in the trust store is believed, also what is not a root.
    unsigned long flags = X509_V_FLAG_PARTIAL_CHAIN;
    if (checks_revocation) {
        flags |= X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL;
        X509_STORE_set_verify_cb(store, &pass_over_anchor);
    }
    must(X509_STORE_set_flags(store, flags) == 1, "use the trust store");
    SSL_CTX_set_verify_depth(to, chain_length_max);
}

int verify_also_as_go(X509_STORE_CTX* check, void* filter) {
    constexpr std::array bits_by_level{0, 80, 112, 128, 192, 256};
    const auto* const on = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx())
    );
    const auto level = static_cast<std::size_t>(std::clamp(SSL_get_security_level(on), 0, 5));
    ERR_set_mark();
    const bool is_valid = X509_verify_cert(check) == 1 ||
                          has_chain_for_go(check, SSL_is_server(on) == 1, bits_by_level.at(level));
    if (is_valid) {
        X509_STORE_CTX_set_error(check, static_cast<certificate_filter*>(filter)->verify(check));
    }
    ERR_pop_to_mark(); // or the next wait for input would count as a failure
    return is_valid && X509_STORE_CTX_get_error(check) == X509_V_OK ? 1 : 0;
}

/// OpenSSL's context owns the filter, because sessions may outlive the `context`.
void use_go_rules(SSL_CTX* to, const certificate_conditions& conditions) {
    const auto free_filter = [](void*, void* filter, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<certificate_filter*>(filter);
    };
    static const int slot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_filter);
    auto filter = std::make_unique<certificate_filter>(conditions);
    must(SSL_CTX_set_ex_data(to, slot, filter.get()) == 1, "set up TLS");
    SSL_CTX_set_cert_verify_callback(to, &verify_also_as_go, filter.release());
}

int verify_mode(client_auth wanted) {
    switch (wanted) {
    case client_auth::none:
        return SSL_VERIFY_NONE;
    case client_auth::want:
        return SSL_VERIFY_PEER;
    case client_auth::need:
        return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    }
    return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
}

/// Chooses the first of `own` that the client offers as well.
int choose_protocol(
    SSL* /*on*/,
    const unsigned char** chosen,
    unsigned char* chosen_size,
    const unsigned char* offered,
    unsigned int offered_size,
    void* own
) {
    unsigned char* found = nullptr;
    const int outcome = SSL_select_next_proto(
        &found,
        chosen_size,
        static_cast<const unsigned char*>(own),
        static_cast<unsigned int>(std::strlen(static_cast<const char*>(own))),
        offered,
        offered_size
    );
    *chosen = found;
    return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

} // namespace

context::context(const settings& from)
    : native_(SSL_CTX_new(TLS_method())), has_go_rules_(from.has_go_rules) {
    SSL_CTX* const made = native_.get();
    must(made != nullptr, "set up TLS");
    set_behaviour(made);
    set_protocols(made, from.protocols);
    set_cipher_suites(made, from.cipher_suites);
    const own_identity own = load_own_identity(from.key_store);
    use_identity(made, own, from.key_store.location);
    trust whom;
    if (from.authentication != client_auth::none) {
        whom = load_trust(from.trust_store);
        if (from.checks_revocation && whom.revocations.empty()) {
            throw std::runtime_error{fmt::format(
                "certificates are checked for revocation, but {} contains no revocation list: "
                "append the lists to it in PEM form (the server does not download them)",
                from.trust_store.location
            )};
        }
        believe(made, whom, from.checks_revocation);
        if (has_go_rules_ && !from.checks_revocation) {
            use_go_rules(made, from.conditions);
        }
    }
    expiry_ = find_expiry(own, whom);
    SSL_CTX_set_verify(made, verify_mode(from.authentication), nullptr);
    if (from.application_protocols != nullptr) {
        SSL_CTX_set_alpn_select_cb(
            made, &choose_protocol, const_cast<char*>(from.application_protocols)
        );
    }
}

std::vector<std::string> files_of(const settings& from) {
    std::vector<std::string> all = files_of(from.key_store);
    const std::vector<std::string> of_trust = files_of(from.trust_store);
    all.insert(all.end(), of_trust.begin(), of_trust.end());
    all.push_back(from.conditions.revocation_file);
    return all;
}

} // namespace conclave::tls
