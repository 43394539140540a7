#include "server/tools/remote/stream.hpp"

#include "server/system/tls/socket_bio.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <poll.h>

namespace conclave::remote {

namespace {

using kind = stream_failure::kind;

constexpr std::size_t portion_size = std::size_t{256} << 10U;

void require_file(int returned, const std::string& file) {
    if (returned != 1) {
        const unsigned long first = ERR_peek_error();
        const std::string reason =
            ERR_SYSTEM_ERROR(first) ? std::strerror(ERR_GET_REASON(first)) : tls::take_error_text();
        throw stream_failure{kind::unusable_file, fmt::format("{}: {}", file, reason)};
    }
}

tls::context_pointer make_context(const tls_files& files) {
    tls::context_pointer made{SSL_CTX_new(TLS_client_method())};
    require_file(made != nullptr ? 1 : 0, "the configuration of OpenSSL");
    SSL_CTX* const context = made.get();
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
    // HTTP has lengths and end marks of its own, which reveal an answer that was cut short.
    SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
    // The trusted file may have an intermediate authority without its root.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
    if (files.trusted.empty()) {
        require_file(SSL_CTX_set_default_verify_paths(context), "the certificates of the system");
    } else {
        require_file(SSL_CTX_load_verify_file(context, files.trusted.c_str()), files.trusted);
    }
    if (!files.certificate.empty()) {
        const std::string& chain = files.certificate;
        const std::string& key = files.private_key.empty() ? chain : files.private_key;
        require_file(SSL_CTX_use_certificate_chain_file(context, chain.c_str()), chain);
        require_file(SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM), key);
        require_file(SSL_CTX_check_private_key(context), key);
    }
    return made;
}

void expect_host(SSL* session, const std::string& host) {
    if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(session), host.c_str()) == 1) {
        return;
    }
    const std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
    SSL_set_hostflags(session, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    // Without a name, OpenSSL would accept the certificate of any host.
    if (name.empty() || SSL_set1_host(session, name.c_str()) != 1) {
        throw stream_failure{kind::untrusted, "the name of the host cannot be checked"};
    }
    SSL_set_tlsext_host_name(session, name.c_str());
}

result<fence::descriptor, fence::dial_error>
dial_once(const endpoint& to, std::chrono::milliseconds timeout) {
    if (to.host != "localhost") {
        return fence::dial(to, timeout);
    }
    // /etc/hosts may list only one of the two addresses, and a small container has no such file.
    auto first = fence::dial({"127.0.0.1", to.port}, timeout);
    if (!first) {
        if (auto second = fence::dial({"::1", to.port}, timeout)) {
            return second;
        }
    }
    return first;
}

/// The first attempts are short, so that a dead address of the host delays the others only briefly.
fence::descriptor connect_to(const endpoint& to, std::chrono::seconds patience) {
    using namespace std::chrono;
    constexpr milliseconds timeout_max{4000};
    const auto deadline = steady_clock::now() + patience;
    for (milliseconds timeout{250};; timeout = std::min(2 * timeout, timeout_max)) {
        auto dialed = dial_once(to, timeout);
        maintenance::progress::current().stop_if_interrupted();
        if (dialed) {
            const int off = 0; // `patience` decides when a silent connection ends
            ::setsockopt(dialed->get(), SOL_SOCKET, SO_KEEPALIVE, &off, sizeof off);
            return *std::move(dialed);
        }
        if (!dialed.error().has_timed_out || steady_clock::now() >= deadline) {
            throw stream_failure{kind::unreached, dialed.error().text};
        }
    }
}

} // namespace

stream::stream(const endpoint& to, std::chrono::seconds patience)
    : host_(to.host)
    , patience_(patience)
    , socket_(connect_to(to, patience))
    , layers_(tls::make_socket_bio(socket_.get()))
    , input_(portion_size, '\0') {}

void stream::secure(const tls_files& files, std::string_view protocol) {
    BIO* const top = BIO_new_ssl(make_context(files).get(), 1);
    if (top == nullptr) {
        throw std::bad_alloc{};
    }
    layers_.reset(BIO_push(top, layers_.release()));
    SSL* session = nullptr;
    BIO_get_ssl(top, &session);
    expect_host(session, host_);
    const bytes offer = static_cast<char>(protocol.size()) + bytes{protocol};
    SSL_set_alpn_protos(
        session,
        reinterpret_cast<const unsigned char*>(offer.data()),
        static_cast<unsigned>(offer.size())
    );
    std::optional<int> done;
    try {
        done = try_complete(patience_, [top] { return static_cast<int>(BIO_do_handshake(top)); });
    } catch (const stream_failure& failed) {
        if (const long verdict = SSL_get_verify_result(session); verdict != X509_V_OK) {
            throw stream_failure{
                kind::untrusted,
                fmt::format("SSL certificate problem: {}", X509_verify_cert_error_string(verdict))};
        }
        throw stream_failure{kind::no_tls, failed.what()};
    }
    if (!done) {
        fail_for_silence();
    }
    if (*done == 0) {
        throw stream_failure{kind::no_tls, "it closed the connection during the TLS handshake"};
    }
}

void stream::send(bytes_view data) {
    while (!data.empty()) {
        const auto size = static_cast<int>(std::min(data.size(), portion_size));
        const std::optional<int> sent =
            try_complete(patience_, [&] { return BIO_write(layers_.get(), data.data(), size); });
        if (!sent) {
            fail_for_silence();
        }
        if (*sent == 0) {
            throw stream_failure{kind::broken, "it closed the connection"};
        }
        data.remove_prefix(static_cast<std::size_t>(*sent));
    }
}

bytes_view stream::receive() {
    const std::optional<bytes_view> received = try_receive(patience_);
    if (!received) {
        fail_for_silence();
    }
    return *received;
}

std::optional<bytes_view> stream::try_receive(std::chrono::milliseconds wait) {
    const std::optional<int> size = try_complete(wait, [this] {
        return BIO_read(layers_.get(), input_.data(), static_cast<int>(input_.size()));
    });
    return size ? std::optional{bytes_view{input_}.substr(0, static_cast<std::size_t>(*size))}
                : std::nullopt;
}

std::optional<int> stream::try_complete(std::chrono::milliseconds wait, function_ref<int()> call) {
    using namespace std::chrono;
    const auto deadline = steady_clock::now() + wait;
    while (true) {
        maintenance::progress::current().stop_if_interrupted();
        ERR_clear_error();
        errno = 0;
        const int returned = call();
        const int system_error = errno;
        if (returned > 0) {
            return returned;
        }
        if (BIO_should_retry(layers_.get()) == 0) {
            const std::string reason = tls::take_error_text();
            if (reason.empty() && system_error == 0) {
                return 0;
            }
            throw stream_failure{
                kind::broken, reason.empty() ? std::strerror(system_error) : reason};
        }
        const auto left = ceil<milliseconds>(deadline - steady_clock::now());
        if (left <= milliseconds::zero()) {
            return std::nullopt;
        }
        // A signal may reach another thread, so the wait ends now and then.
        const short events = BIO_should_write(layers_.get()) != 0 ? POLLOUT : POLLIN;
        static_cast<void>(socket_.await(events, std::min(left, milliseconds{100})));
    }
}

void stream::fail_for_silence() const {
    throw stream_failure{kind::silent, fmt::format("it sent nothing for {} s", patience_.count())};
}

} // namespace conclave::remote
