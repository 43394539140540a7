#include "server/ports/net/sockets/tls_stream.hpp"

#include "server/ports/net/sockets/resolve.hpp"
#include "server/ports/net/sockets/stream_socket.hpp"
#include "server/ports/net/sockets/tls_progress.hpp"
#include "server/ports/net/sockets/transfer_pace.hpp"
#include "server/ports/net/sockets/unix_socket.hpp"
#include "server/system/tls/handshake_turns.hpp"

#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace conclave::net {

namespace {

/// A record can be read only when all of it has arrived. A frame of this size therefore begins a
/// new one: on a slow link it would delay the frames before it, and hide the time that it takes
/// from a survey of the links. Frames have one piece, so a repeated write finds the same records.
constexpr std::size_t long_frame_size = 4096;

class tls_stream final : public peer_stream {
public:
    tls_stream(
        tcp_socket socket,
        peer_tls_keys keys,
        peer_tls_policy policy,
        std::shared_ptr<tls::handshake_turns> turns
    )
        : raw_(std::move(socket))
        , keys_(std::move(keys))
        , policy_(std::move(policy))
        , turns_(std::move(turns)) {
        error_code ignored; // a connection that breaks now is found broken by its first read
        raw_.non_blocking(true, ignored);
    }

    void set_dialed(const std::string& host, std::optional<bool> uses_tls) override {
        dialed_host_ = host;
        policy_.dials_secure = uses_tls.value_or(policy_.dials_secure);
    }

    void start(peer_side side, started done) override {
        side_ = side;
        if (side == peer_side::acceptor) {
            return wait(tcp_socket::wait_read, std::move(done), &tls_stream::on_first_octet);
        }
        asio::post(raw_.get_executor(), [this, done = std::move(done)]() mutable {
            policy_.dials_secure ? begin(std::move(done)) : open(std::move(done));
        });
    }

    void read_some(asio::mutable_buffer into, transferred done) override {
        read(into, std::move(done), false);
    }

    void write_some(const std::vector<asio::const_buffer>& from, transferred done) override {
        const std::size_t staging_size = pace_.begin(transfer_pace::clock::now());
        staged_.clear();
        record_ends_.clear();
        for (auto each = from.begin(); each != from.end(); ++each) {
            const bool is_head_of_long_frame =
                each + 1 != from.end() && each[1].size() >= long_frame_size;
            if (is_head_of_long_frame) {
                record_ends_.push_back(staged_.size());
            }
            const std::size_t size = std::min(each->size(), staging_size - staged_.size());
            staged_.append(static_cast<const char*>(each->data()), size);
        }
        record_ends_.push_back(staged_.size());
        write_staged([this, done = std::move(done)](error_code failed, std::size_t size) {
            pace_.end(size, transfer_pace::clock::now());
            done(failed, size);
        });
    }

    void end_output() override {
        error_code ignored; // a broken connection is found so by its reader
        open_->end_output(ignored);
    }

    void close(bool abort) override {
        error_code ignored; // the descriptor is gone in any case
        if (!open_) {
            if (session_ != nullptr) {
                session_->release_socket();
            }
            raw_.close(ignored);
            turns_->release(turn_);
        } else if (abort) {
            open_->abort();
        } else {
            open_->close();
        }
    }

    [[nodiscard]] std::optional<std::string> failure() const override {
        const tls::session* const session = open_ ? open_->tls() : session_.get();
        if (failure_.empty() && session != nullptr && !session->failure().empty()) {
            return session->failure();
        }
        return failure_.empty() ? std::nullopt : std::optional{failure_};
    }

    [[nodiscard]] bool may_be_at(const std::vector<std::string>& hosts) const override {
        const bool is_verified = side_ == peer_side::dialer
                                     ? policy_.verifies_dialed
                                     : policy_.verifies_dialed && policy_.verifies_accepted;
        if (!is_verified || open_->tls() == nullptr) {
            return true;
        }
        // As in etcd, the separate certificates for dialing need not name a host.
        if (side_ == peer_side::acceptor && keys_.for_dialing && open_->tls()->is_peer_nameless()) {
            return true;
        }
        return std::any_of(hosts.begin(), hosts.end(), [this](const std::string& each) {
            return open_->tls()->is_peer_named(each);
        });
    }

private:
    using step = void (tls_stream::*)(started);

    void wait(tcp_socket::wait_type what, started done, step next) {
        raw_.async_wait(what, [this, done = std::move(done), next](error_code failed) mutable {
            failed ? done(failed) : (this->*next)(std::move(done));
        });
    }

    /// A part of a record that arrives during the wait ends the read, because it is a sign of life
    /// and shows how fast the link is.
    void read(asio::mutable_buffer into, transferred done, bool has_waited) {
        error_code failed;
        const std::size_t size =
            open_->read_some({static_cast<char*>(into.data()), into.size()}, failed);
        if (failed != asio::error::would_block) {
            return finish(std::move(done), failed, size);
        }
        if (has_waited && open_->tls() != nullptr && open_->tls()->awaits_rest_of_record()) {
            return finish(std::move(done), {}, 0);
        }
        open_->async_wait_readable([this, into, done = std::move(done)](error_code cancelled
                                   ) mutable {
            cancelled ? done(cancelled, 0) : read(into, std::move(done), true);
        });
    }

    void on_first_octet(started done) {
        char first = 0;
        error_code failed;
        raw_.receive(asio::buffer(&first, 1), tcp_socket::message_peek, failed);
        if (failed) {
            return done(failed);
        }
        if (first == tls_handshake_record) {
            return begin(std::move(done));
        }
        if (policy_.accepts_plain || is_at_plain_listener()) {
            return open(std::move(done));
        }
        give_up("it does not speak TLS", std::move(done));
    }

    bool is_at_plain_listener() {
        error_code failed;
        const tcp::endpoint own = local_end_of(raw_, failed);
        const auto is_own = [&own](const listen_address& each) {
            const std::optional<tcp::endpoint> at = literal_endpoint(each);
            return at && at->port() == own.port() &&
                   (at->address().is_unspecified() || at->address() == own.address());
        };
        return !failed && std::ranges::any_of(policy_.plain_listeners, is_own);
    }

    void begin(started done) {
        const tls::session::side own = side_ == peer_side::acceptor ? tls::session::side::acceptor
                                                                    : tls::session::side::dialer;
        const tls_keys& used =
            side_ == peer_side::dialer && keys_.for_dialing ? *keys_.for_dialing : *keys_.own;
        session_ =
            std::make_unique<tls::session>(used.current(), raw_.native_handle(), own, dialed_host_);
        wait_for_turn(std::move(done));
    }

    /// A connection that this server has dialed does not wait, so no stranger can delay it.
    void wait_for_turn(started done) {
        if (side_ == peer_side::dialer) {
            return shake_hands(std::move(done));
        }
        error_code failed;
        const tcp::endpoint remote = remote_end_of(raw_, failed);
        if (failed) {
            return done(failed);
        }
        turns_->wait(turn_, remote.address(), [this, done = std::move(done)]() mutable {
            shake_hands(std::move(done));
        });
    }

    void shake_hands(started done) {
        if (!raw_.is_open()) { // the number of its descriptor may be another connection's by now
            return done(asio::error::operation_aborted);
        }
        switch (const tls::progress is = session_->shake_hands()) {
        case tls::progress::wants_read:
        case tls::progress::wants_write:
            return wait(wait_of(is), std::move(done), &tls_stream::wait_for_turn);
        case tls::progress::done:
            return open(std::move(done));
        case tls::progress::ended:
            return give_up("it closed the connection during the TLS handshake", std::move(done));
        case tls::progress::failed:
            return give_up(session_->failure(), std::move(done));
        }
    }

    void open(started done) {
        open_.emplace(std::move(raw_), std::move(session_)).set_urgent();
        done({});
    }

    /// Closing at once might reset the connection, and the other side would never know why.
    void give_up(std::string why, started done) {
        failure_ = std::move(why);
        error_code failed;
        raw_.shutdown(tcp_socket::shutdown_send, failed);
        failed ? done(failed) : wait(tcp_socket::wait_read, std::move(done), &tls_stream::drain);
    }

    void drain(started done) {
        std::array<char, 4096> unwanted{};
        error_code failed;
        raw_.read_some(asio::buffer(unwanted), failed);
        if (failed && failed != asio::error::would_block) {
            return done(failed);
        }
        wait(tcp_socket::wait_read, std::move(done), &tls_stream::drain);
    }

    /// The octets stay the same until some of them are written, as TLS demands.
    void write_staged(transferred done) {
        error_code failed;
        std::size_t size = 0;
        for (const std::size_t end : record_ends_) {
            while (!failed && size < end) {
                size += open_->write_some(bytes_view{staged_}.substr(size, end - size), failed);
            }
        }
        if (size == 0 && failed == asio::error::would_block) {
            return open_->async_wait_writable([this, done = std::move(done)](error_code cancelled
                                              ) mutable {
                cancelled ? done(cancelled, 0) : write_staged(std::move(done));
            });
        }
        // What stopped it behind these octets is met again by the next write.
        finish(std::move(done), size == 0 ? failed : error_code{}, size);
    }

    /// Not within the call that began it.
    void finish(transferred done, error_code failed, std::size_t size) {
        asio::post(open_->get_executor(), [done = std::move(done), failed, size] {
            done(failed, size);
        });
    }

    tcp_socket raw_; ///< until it is open
    peer_tls_keys keys_;
    peer_tls_policy policy_;
    std::shared_ptr<tls::handshake_turns> turns_;
    tls::handshake_turns::ticket turn_;
    peer_side side_{};
    std::string dialed_host_;
    std::unique_ptr<tls::session> session_; ///< until it is open
    std::string failure_;
    std::optional<stream_socket> open_;
    transfer_pace pace_; ///< of writes
    bytes staged_;       ///< gathered for one write, so that small frames share a record
    std::vector<std::size_t> record_ends_; ///< offsets in `staged_`, ascending
};

} // namespace

peer_stream_factory
make_tls_streams(asio::io_context& context, peer_tls_keys keys, peer_tls_policy policy) {
    constexpr int percent_max = 50;
    auto turns = std::make_shared<tls::handshake_turns>(context, percent_max);
    return [keys = std::move(keys),
            policy = std::move(policy),
            turns = std::move(turns)](tcp_socket socket) {
        return std::make_unique<tls_stream>(std::move(socket), keys, policy, turns);
    };
}

} // namespace conclave::net
