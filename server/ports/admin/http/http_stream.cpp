#include "server/ports/admin/http/http_stream.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>

#include <sys/socket.h>

namespace conclave::admin {

http_stream::http_stream(socket connected) : socket_(std::move(connected)) {
    error_code ignored; // a connection that breaks now is found broken by its first read
    socket_.non_blocking(true, ignored);
    socket_.set_option(tcp::no_delay{true}, ignored);
    peer_ = socket_.remote_endpoint(ignored).address();
}

void http_stream::detect_tls(asio::any_completion_handler<void(error_code, bool is_tls)> then) {
    socket_.async_wait(
        socket::wait_read,
        [this, then = std::move(then)](const error_code& failed) mutable {
            constexpr char handshake_record = 0x16;
            char first = 0;
            const bool is_there =
                !failed && ::recv(socket_.native_handle(), &first, sizeof first, MSG_PEEK) == 1;
            std::move(then)(failed, is_there && first == handshake_record);
        }
    );
}

void http_stream::begin_tls(const tls::context& keys, tls::handshake_turns& turns, completed then) {
    tls_.emplace(keys, socket_.native_handle(), tls::session::side::acceptor);
    turns_ = &turns;
    wait_for_turn(std::move(then));
}

void http_stream::wait_for_turn(completed then) {
    error_code failed;
    socket_.remote_endpoint(failed); // a connection that was reset needs no turn
    if (failed) {
        return std::move(then)(failed);
    }
    turns_->wait(turn_, peer_, [this, then = std::move(then)]() mutable {
        shake_hands(std::move(then));
    });
}

/// What was posted before the end comes behind it; the number of the descriptor, which TLS keeps,
/// may be another connection's by then.
bool http_stream::is_over() const {
    return !socket_.is_open();
}

void http_stream::shake_hands(completed then) {
    if (is_over()) {
        return std::move(then)(asio::error::operation_aborted);
    }
    const tls::progress reached = tls_->shake_hands();
    if (reached == tls::progress::done) {
        turns_->note_success(peer_);
        return std::move(then)(error_code{});
    }
    if (reached != tls::progress::wants_read && reached != tls::progress::wants_write) {
        return std::move(then)(asio::error::connection_aborted);
    }
    socket_.async_wait(
        reached == tls::progress::wants_read ? socket::wait_read : socket::wait_write,
        [this, then = std::move(then)](const error_code& failed) mutable {
            failed ? std::move(then)(failed) : wait_for_turn(std::move(then));
        }
    );
}

/// Reports a transfer over TLS, or tries again once the socket is ready.
template <class Again>
void http_stream::conclude(tls::transfer tried, transferred then, Again again) {
    const tls::progress wanted = tried.is;
    if (wanted == tls::progress::done) {
        return complete(std::move(then), {}, tried.size);
    }
    if (wanted == tls::progress::wants_read || wanted == tls::progress::wants_write) {
        return socket_.async_wait(
            wanted == tls::progress::wants_read ? socket::wait_read : socket::wait_write,
            [then = std::move(then), again](const error_code& failed) mutable {
                failed ? std::move(then)(failed, 0) : again(std::move(then));
            }
        );
    }
    const error_code failure = wanted == tls::progress::ended
                                   ? error_code{asio::error::eof}
                                   : error_code{asio::error::connection_aborted};
    complete(std::move(then), failure);
}

void http_stream::complete(transferred then, error_code failure, std::size_t size) {
    asio::post(get_executor(), [then = std::move(then), failure, size]() mutable {
        std::move(then)(failure, size);
    });
}

void http_stream::read(asio::mutable_buffer into, transferred then) {
    if (!tls_) {
        return socket_.async_read_some(into, std::move(then));
    }
    if (is_over()) {
        return complete(std::move(then), asio::error::operation_aborted);
    }
    const tls::transfer got = tls_->read_some({static_cast<char*>(into.data()), into.size()});
    conclude(got, std::move(then), [this, into](transferred next) { read(into, std::move(next)); });
}

void http_stream::write(asio::const_buffer from, transferred then) {
    if (!tls_) {
        return socket_.async_write_some(from, std::move(then));
    }
    if (is_over()) {
        return complete(std::move(then), asio::error::operation_aborted);
    }
    const tls::transfer sent =
        tls_->write_some({static_cast<const char*>(from.data()), from.size()});
    conclude(sent, std::move(then), [this, from](transferred next) {
        write(from, std::move(next));
    });
}

std::size_t http_stream::try_write(bytes_view from) {
    if (tls_) {
        return 0; // it wants to be asked again with the same octets
    }
    error_code failed;
    return socket_.write_some(asio::const_buffer{from.data(), from.size()}, failed);
}

void http_stream::end_output() {
    if (is_over()) {
        return;
    }
    if (tls_) {
        static_cast<void>(tls_->end_output()); // a courtesy: the message before was whole
    }
    error_code ignored; // the peer may be gone already
    socket_.shutdown(tcp::socket::shutdown_send, ignored);
}

void http_stream::cancel() {
    error_code ignored; // nothing is waited for then
    socket_.cancel(ignored);
}

void http_stream::close() {
    if (tls_) {
        tls_->release_socket();
    }
    error_code ignored; // the descriptor is gone in any case
    socket_.close(ignored);
    if (awaits_turn()) {
        turns_->release(turn_);
    }
}

} // namespace conclave::admin
