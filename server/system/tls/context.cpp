#include "server/system/tls/context.hpp"

#include "common/certificates/store.hpp"
#include "server/system/tls/certificate_filter.hpp"
#include "server/system/tls/cipher_suites.hpp"
#include "server/system/tls/security_level.hpp"
#include "server/system/tls/trust_anchors.hpp"

#include <conclave/log_line.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <stdexcept>

namespace conclave::tls {

namespace {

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

/// Adds a remedy to OpenSSL's reasons for a weak certificate. The program `etcd` cannot follow it,
/// because its flag takes only the names of cipher suites.
void use_own_identity(SSL_CTX* to, const own_identity& own, const settings& from) {
    try {
        use_identity(to, own, from.key_store.location);
    } catch (const std::runtime_error& problem) {
        const std::string_view why = problem.what();
        if (from.has_go_rules || !(why.ends_with("too small") || why.ends_with("too weak"))) {
            throw;
        }
        throw std::runtime_error{fmt::format("{}. {}", why, weak_certificate_advice)};
    }
}

int verify_with_filter(X509_STORE_CTX* check, void* filter) {
    const auto* const on = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx())
    );
    return static_cast<int>(static_cast<const certificate_filter*>(filter)->accepts(
        check, SSL_is_server(on) == 1, SSL_get_security_level(on)
    ));
}

/// The session finds the error, and ignores the certificate.
int verify_without_failing(X509_STORE_CTX* check, void* filter) {
    const bool is_accepted = verify_with_filter(check, filter) == 1;
    X509_STORE_CTX_set_error(check, is_accepted ? X509_V_OK : X509_V_ERR_CERT_UNTRUSTED);
    return 1;
}

/// OpenSSL's context owns the filter, because sessions may outlive the `context`.
const certificate_filter*
use_filter(SSL_CTX* to, std::unique_ptr<certificate_filter> filter, client_auth wanted) {
    const auto free_filter = [](void*, void* owned, CRYPTO_EX_DATA*, int, long, void*) {
        delete static_cast<certificate_filter*>(owned);
    };
    static const int slot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, free_filter);
    must(SSL_CTX_set_ex_data(to, slot, filter.get()) == 1, "set up TLS");
    SSL_CTX_set_cert_verify_callback(
        to,
        wanted == client_auth::offer ? &verify_without_failing : &verify_with_filter,
        filter.get()
    );
    return filter.release();
}

own_identity identity_in(SSL_CTX* from) {
    EVP_PKEY* const key = SSL_CTX_get0_privatekey(from);
    must(EVP_PKEY_up_ref(key) == 1, "use a private key");
    own_identity own{key_pointer{key}, share(SSL_CTX_get0_certificate(from)), {}};
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(from, static_cast<void*>(&chain));
    for (int index = 0; index < sk_X509_num(chain); ++index) {
        own.intermediates.push_back(share(sk_X509_value(chain, index)));
    }
    return own;
}

int verify_mode(client_auth wanted) {
    switch (wanted) {
    case client_auth::none:
        return SSL_VERIFY_NONE;
    case client_auth::want:
    case client_auth::offer:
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

context::context(const settings& from, const context* identity_of)
    : native_(SSL_CTX_new(TLS_method()))
    , has_go_rules_(from.has_go_rules)
    , listener_(from.listener)
    , revoked_(from.revoked) {
    SSL_CTX* const made = native_.get();
    must(made != nullptr, "set up TLS");
    set_behaviour(made);
    set_protocols(made, from.protocols);
    for (const std::string& each : set_cipher_suites(made, from.cipher_suites)) {
        warnings_.push_back(fmt::format(
            "the {} listener does not offer the cipher suite {}, because OpenSSL no longer has it; "
            "remove it from the list",
            from.listener,
            each
        ));
    }
    const own_identity own = identity_of != nullptr
                                 ? identity_in(identity_of->native())
                                 : load_own_identity(from.key_store, role::server);
    use_own_identity(made, own, from);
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
        use_trust_anchors(made, whom, from);
        std::ranges::move(describe_expired_anchors(whom, from), std::back_inserter(warnings_));
    }
    lists_ = std::make_shared<const revocation_lists>(from);
    may_ignore_certificate_ = from.authentication == client_auth::offer;
    filter_ =
        use_filter(made, std::make_unique<certificate_filter>(from, lists_), from.authentication);
    expiry_ = find_expiry(own, whom);
    SSL_CTX_set_verify(made, verify_mode(from.authentication), nullptr);
    if (from.application_protocols != nullptr) {
        SSL_CTX_set_alpn_select_cb(
            made, &choose_protocol, const_cast<char*>(from.application_protocols)
        );
    }
}

void log_warnings(const context& of) {
    for (const std::string& each : of.warnings()) {
        log_line(log_level::warning, each);
    }
}

std::vector<std::string> files_of(const settings& from) {
    std::vector<std::string> all = files_of(from.key_store);
    const std::vector<std::string> of_trust = files_of(from.trust_store);
    all.insert(all.end(), of_trust.begin(), of_trust.end());
    for (const store_settings& each : from.revocation_stores) {
        std::ranges::move(files_of(each), std::back_inserter(all));
    }
    all.push_back(from.conditions.revocation_file);
    return all;
}

} // namespace conclave::tls
