#include "server/system/tls/session.hpp"

#include "common/certificates/subject_name.hpp"
#include "server/system/tls/go_rules.hpp"
#include "server/system/tls/peer_chain.hpp"
#include "server/system/tls/socket_bio.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <cerrno>
#include <cstring>
#include <stdexcept>

namespace conclave::tls {

namespace {

std::string without_last_dot(const std::string& host) {
    return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}

/// Returns why one side has refused the certificate of the other; empty after other failures. With
/// Go's rules it has etcd's words, for which operators search.
std::string verification_text(const SSL* of, bool has_go_rules) {
    const long result = SSL_get_verify_result(of);
    if (has_go_rules && result == X509_V_ERR_CERT_REJECTED) {
        return "client certificate authentication failed: it has none of the allowed names of "
               "--*-cert-allowed-*";
    }
    if (has_go_rules && ERR_GET_REASON(ERR_peek_error()) == SSL_R_SSLV3_ALERT_BAD_CERTIFICATE) {
        return "remote error: tls: bad certificate: it refuses the certificate of this member";
    }
    return result == X509_V_OK
               ? std::string{}
               : fmt::format(
                     "its certificate is not accepted ({})", X509_verify_cert_error_string(result)
                 );
}

} // namespace

session::session(const context& shared, int descriptor, side own, const std::string& dialed_host)
    : native_(SSL_new(shared.native()))
    , descriptor_(descriptor)
    , has_go_rules_(shared.has_go_rules())
    , may_ignore_certificate_(shared.may_ignore_certificate())
    , listener_(shared.listener())
    , revoked_(shared.revoked()) {
    bio_pointer socket = make_socket_bio(descriptor);
    if (native_ == nullptr || socket == nullptr) {
        throw std::runtime_error{"cannot set up a TLS session: " + take_error_text()};
    }
    BIO* const both_ways = socket.release();
    SSL_set_bio(native_.get(), both_ways, both_ways);
    own == side::acceptor ? SSL_set_accept_state(native_.get())
                          : SSL_set_connect_state(native_.get());
    if (own == side::dialer && !dialed_host.empty() && !is_address(dialed_host)) {
        SSL_set_tlsext_host_name(native_.get(), without_last_dot(dialed_host).c_str());
    }
}

/// What the last call of OpenSSL means.
progress session::outcome_of(int returned) {
    if (returned > 0) {
        return progress::done;
    }
    const int system_error = errno;
    switch (SSL_get_error(native_.get(), returned)) {
    case SSL_ERROR_WANT_READ:
        return progress::wants_read;
    case SSL_ERROR_WANT_WRITE:
        return progress::wants_write;
    case SSL_ERROR_ZERO_RETURN:
        return progress::ended;
    case SSL_ERROR_SYSCALL:
        failure_ = system_error == 0 ? "the connection was closed" : std::strerror(system_error);
        return progress::failed;
    default:
        break;
    }
    failure_ = verification_text(native_.get(), has_go_rules_);
    if (const std::string why = take_error_text(); failure_.empty()) {
        failure_ = why.empty() ? "the connection was closed" : why;
    }
    return progress::failed;
}

bool session::has_failed() {
    if (failure_.empty() && entry_ && entry_->is_revoked()) {
        failure_ = "its certificate was revoked";
    }
    return !failure_.empty();
}

progress session::shake_hands() {
    ERR_clear_error();
    errno = 0;
    const progress is = outcome_of(SSL_do_handshake(native_.get()));
    // Input right after the handshake may have been read with it, and `SSL_has_pending` does not
    // see all that OpenSSL holds after a change of keys.
    holds_input_ = is == progress::done;
    const X509* const certificate = SSL_get0_peer_certificate(native_.get());
    if (is != progress::done || certificate == nullptr ||
        (may_ignore_certificate_ && SSL_get_verify_result(native_.get()) != X509_V_OK)) {
        return is;
    }
    peer_subject_ = subject_text(X509_get_subject_name(certificate));
    peer_tenant_ = tenant_in(X509_get_subject_name(certificate));
    if (revoked_ != nullptr) {
        entry_.emplace(*revoked_, listener_, descriptor_, peer_chain{native_.get()});
    }
    return has_failed() ? progress::failed : progress::done;
}

bytes session::peer_common_name() const {
    const X509* const certificate = SSL_get0_peer_certificate(native_.get());
    return peer_subject_ ? common_name(X509_get_subject_name(certificate)) : bytes{};
}

bool session::awaits_rest_of_record() const {
    return SSL_has_pending(native_.get()) == 1;
}

transfer session::read_some(std::span<char> into) {
    if (has_failed()) {
        return {progress::failed, 0};
    }
    std::size_t size = 0;
    progress is = progress::done;
    bool has_socket_blocked = false;
    while (is == progress::done && size < into.size()) {
        ERR_clear_error();
        errno = 0;
        std::size_t more = 0;
        const int returned =
            SSL_read_ex(native_.get(), into.data() + size, into.size() - size, &more);
        has_socket_blocked = errno == EAGAIN;
        is = outcome_of(returned);
        size += more;
    }
    // After a key update, OpenSSL 3.5 asks for input although it holds the next records.
    const bool must_wait =
        is == progress::wants_write || (is == progress::wants_read && has_socket_blocked);
    holds_input_ = !must_wait;
    // What came after these octets is met again by the next call.
    return {size == 0 ? is : progress::done, size};
}

transfer session::write_some(bytes_view from) {
    if (has_failed()) {
        return {progress::failed, 0};
    }
    ERR_clear_error();
    errno = 0;
    std::size_t size = 0;
    const int returned = SSL_write_ex(native_.get(), from.data(), from.size(), &size);
    return {outcome_of(returned), size};
}

progress session::end_output() {
    if (has_failed()) {
        return progress::failed;
    }
    ERR_clear_error();
    errno = 0;
    const int returned = SSL_shutdown(native_.get());
    // 0: the other side has not ended its output, and need not.
    return returned == 0 ? progress::done : outcome_of(returned);
}

bool session::is_peer_named(const std::string& host) const {
    X509* const certificate = SSL_get0_peer_certificate(native_.get());
    const std::string name = without_last_dot(host);
    return is_for_host(certificate, host) ||
           (has_go_rules_ && certificate != nullptr &&
            (is_for_host(certificate, name) || has_name_for_go(certificate, name)));
}

bool session::is_peer_nameless() const {
    const X509* const certificate = SSL_get0_peer_certificate(native_.get());
    return certificate != nullptr && X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1) < 0;
}

} // namespace conclave::tls
