/// Connects a tool to a server, with or without TLS.
#pragma once

#include "common/certificates/openssl.hpp"
#include "server/system/sockets/sockets.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>

namespace conclave::remote {

/// Files in PEM; each may be empty.
struct tls_files {
    std::string trusted;     ///< certificates of authorities; empty: those of the system
    std::string certificate; ///< of this client, with its chain
    std::string private_key; ///< empty: it is in `certificate`
    std::string password{};  ///< of the files that need one
};

class stream_failure : public std::runtime_error {
public:
    enum class kind { unreached, unusable_file, no_tls, untrusted, silent, broken };

    stream_failure(kind which, const std::string& reason) : runtime_error(reason), which_(which) {}

    [[nodiscard]] kind which() const { return which_; }

private:
    kind which_;
};

/// The TLS state that the connections of a tool share. It first reads its files when a connection
/// needs them, and keeps their last usable content. One thread at a time.
class tls_client {
public:
    explicit tls_client(tls_files files) : files_(std::move(files)) {}

    /// @throws stream_failure if the files have never been usable
    [[nodiscard]] SSL_CTX* context();

private:
    tls_files files_;
    tls::context_pointer context_;
};

/// A TCP connection with blocking calls, for one thread. All calls throw `stream_failure`, or
/// `maintenance::interruption` after a signal.
class stream {
public:
    /// @param patience  the longest wait for the connection, and for any later progress
    stream(const endpoint& to, std::chrono::seconds patience);

    /// Takes over a connection. A wait of this stream ignores signals.
    stream(fence::descriptor connected, std::chrono::seconds patience);

    void set_patience(std::chrono::seconds time) { patience_ = time; }

    /// `work` runs before each use of the socket, and at least once in `interval` during a wait.
    void set_background_work(std::function<void()> work, std::chrono::milliseconds interval);

    /// Starts TLS, and returns the certificate of the server, which the caller must check.
    /// @param server_name  empty: none is sent
    [[nodiscard]] X509*
    shake_hands(SSL_CTX* context, const std::string& server_name, std::string_view protocol);

    /// Starts TLS. The certificate of the server must be for the host that was dialed.
    /// @param protocol  the name for ALPN, such as "h2"
    void secure(tls_client& client, std::string_view protocol);

    void send(bytes_view data);

    /// Returns the number of bytes that it has read; 0 at the end of the stream.
    [[nodiscard]] std::size_t read(std::span<char> into);

    /// Returns the next bytes, which are valid until the next call; none at the end of the stream.
    [[nodiscard]] bytes_view receive();

    /// The same, but returns nothing if the server is silent for `wait`.
    [[nodiscard]] std::optional<bytes_view> try_receive(std::chrono::milliseconds wait);

    [[nodiscard]] const fence::descriptor& socket() const { return socket_; }

private:
    /// Repeats a call of OpenSSL while the socket is busy.
    /// @return its result, or 0 at the end of the stream; nothing after `wait`
    std::optional<int> try_complete(std::chrono::milliseconds wait, function_ref<int()> call);
    [[noreturn]] void fail_for_silence() const;

    std::string host_;
    std::chrono::seconds patience_;
    fence::descriptor socket_;
    tls::bio_pointer layers_; ///< the socket, below TLS once that has started
    bytes input_;
    std::function<void()> background_work_;
    std::chrono::milliseconds interval_{100}; ///< a signal may reach another thread
};

} // namespace conclave::remote
