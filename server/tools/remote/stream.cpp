#include "server/tools/remote/stream.hpp"

#include "common/certificates/client_context.hpp"
#include "common/certificates/host_name.hpp"
#include "server/system/tls/socket_bio.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <conclave/text.hpp>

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

[[noreturn]] void reject_certificate(long reason) {
    throw stream_failure{
        kind::untrusted,
        fmt::format("SSL certificate problem: {}", X509_verify_cert_error_string(reason))};
}

std::string without_root_label(const std::string& host) {
    return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}

result<fence::descriptor, fence::dial_error>
dial_once(const endpoint& to, std::chrono::milliseconds timeout) {
    if (to.host != "localhost") {
        auto dialed = fence::dial(to, timeout);
        // RFC 6761 reserves these names for the loopback addresses, but few resolvers know that.
        const std::string name = '.' + text::lower_case(without_root_label(to.host));
        if (dialed || !name.ends_with(".localhost")) {
            return dialed;
        }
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

SSL_CTX* tls_client::context() {
    if (context_ != nullptr) {
        return context_.get();
    }
    tls::context_pointer made{SSL_CTX_new(TLS_client_method())};
    const bool has_key_file = !files_.certificate.empty() && !files_.private_key.empty();
    const std::string& key = has_key_file ? files_.private_key : files_.certificate;
    try {
        tls::set_up_client(made.get(), {files_.trusted, files_.certificate, key, files_.password});
    } catch (const std::runtime_error& problem) {
        throw stream_failure{kind::unusable_file, problem.what()};
    }
    SSL_CTX_set_min_proto_version(made.get(), TLS1_2_VERSION);
    // HTTP has lengths and end marks of its own, which reveal an answer that was cut short.
    SSL_CTX_set_options(made.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);
    // A proxy may ask for the client certificate only after it has seen the path of the request.
    SSL_CTX_set_post_handshake_auth(made.get(), 1);
    context_ = std::move(made);
    return context_.get();
}

stream::stream(fence::descriptor connected, std::chrono::seconds patience)
    : patience_(patience)
    , socket_(std::move(connected))
    , layers_(tls::make_socket_bio(socket_.get())) {}

stream::stream(const endpoint& to, std::chrono::seconds patience)
    : stream(connect_to(to, patience), patience) {
    host_ = to.host;
    background_work_ = [] {
        maintenance::progress::current().stop_if_interrupted();
    };
}

void stream::set_background_work(std::function<void()> work, std::chrono::milliseconds interval) {
    background_work_ = std::move(work);
    interval_ = interval;
}

X509* stream::shake_hands(
    SSL_CTX* context, const std::string& server_name, std::string_view protocol
) {
    BIO* const top = BIO_new_ssl(context, 1);
    if (top == nullptr) {
        throw std::bad_alloc{};
    }
    layers_.reset(BIO_push(top, layers_.release()));
    SSL* session = nullptr;
    BIO_get_ssl(top, &session);
    if (!tls::use_renewed_files(session)) {
        throw stream_failure{kind::unusable_file, tls::take_error_text()};
    }
    if (!server_name.empty() && !tls::is_address(server_name)) {
        SSL_set_tlsext_host_name(session, without_root_label(server_name).c_str());
    }
    const bytes offer =
        protocol.empty() ? "" : static_cast<char>(protocol.size()) + bytes{protocol};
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
            reject_certificate(verdict);
        }
        throw stream_failure{kind::no_tls, failed.what()};
    }
    if (!done) {
        fail_for_silence();
    }
    if (*done == 0) {
        throw stream_failure{kind::no_tls, "it closed the connection during the TLS handshake"};
    }
    return SSL_get0_peer_certificate(session);
}

void stream::secure(tls_client& client, std::string_view protocol) {
    if (!tls::matches_dialed_host(shake_hands(client.context(), host_, protocol), host_)) {
        reject_certificate(
            tls::is_address(host_) ? X509_V_ERR_IP_ADDRESS_MISMATCH : X509_V_ERR_HOSTNAME_MISMATCH
        );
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

std::size_t stream::read(std::span<char> into) {
    const std::optional<int> size = try_complete(patience_, [&] {
        return BIO_read(layers_.get(), into.data(), static_cast<int>(into.size()));
    });
    if (!size) {
        fail_for_silence();
    }
    return static_cast<std::size_t>(*size);
}

bytes_view stream::receive() {
    input_.resize(portion_size);
    return bytes_view{input_}.substr(0, read(input_));
}

std::optional<bytes_view> stream::try_receive(std::chrono::milliseconds wait) {
    input_.resize(portion_size);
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
        if (background_work_) {
            background_work_();
        }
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
        const short events = BIO_should_write(layers_.get()) != 0 ? POLLOUT : POLLIN;
        static_cast<void>(socket_.await(events, std::min(left, interval_)));
    }
}

void stream::fail_for_silence() const {
    throw stream_failure{kind::silent, fmt::format("it sent nothing for {} s", patience_.count())};
}

} // namespace conclave::remote
