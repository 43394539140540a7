#include "server/ports/net/sockets/tls_acceptor.hpp"

#include "server/core/replica/containment.hpp"
#include "server/ports/net/sockets/resolve.hpp"
#include "server/ports/net/sockets/tls_progress.hpp"

#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unistd.h>
#include <utility>

namespace conclave::net {

namespace {

/// For the other side to read why it was refused.
constexpr std::chrono::milliseconds farewell_timeout{2'000};

} // namespace

/// One connection from its acceptance to its shard, or to its end. Kept alive by what it waits for.
class tls_acceptor::handshake final : public evictable,
                                      public std::enable_shared_from_this<handshake> {
public:
    handshake(
        tcp_socket socket,
        descriptor_budget::lease lease,
        const tcp::endpoint& peer,
        io_shard& shard,
        entrance through,
        tls_acceptor& owner
    )
        : socket_(std::move(socket))
        , lease_(std::move(lease))
        , peer_(peer)
        , shard_(shard)
        , through_(through)
        , owner_(owner)
        , deadline_(owner.own_) {}

    void start() {
        ++owner_.counters_.handshakes_open;
        place_ = owner_.running_.insert(owner_.running_.end(), this);
        ++owner_.running_counts_[address()];
        lease_.set_owner(this);
        limit(owner_.settings_.detection_timeout);
        wait(tcp_socket::wait_read, &handshake::on_first_octet);
    }

    void evict(std::string_view reason) override {
        asio::post(owner_.own_, [weak = weak_from_this(), reason] {
            if (const auto self = weak.lock()) {
                self->give_up(reason);
            }
        });
    }

    [[nodiscard]] asio::ip::address address() const { return peer_.address(); }

    /// The server waits for the client, which has sent nothing at all or has had enough time.
    [[nodiscard]] bool is_stalled(std::chrono::steady_clock::time_point now) const {
        error_code ignored; // a broken socket has nothing to read
        return (session_ == nullptr || has_failed_ ||
                now - begun_ >= descriptor_budget::first_request_time) &&
               socket_.available(ignored) == 0;
    }

    /// Closes the connection now. No effect once the handshake has ended.
    void give_up(std::string_view reason) {
        if (!is_finished_) {
            ++owner_.counters_.handshakes_refused;
            owner_.log_.line(
                std::chrono::steady_clock::now(),
                log_level::warning,
                "TLS handshake given up peer={} reason=\"{}\"",
                endpoint_text(peer_),
                reason
            );
            finish();
        }
    }

private:
    using step = void (handshake::*)();

    void wait(tcp_socket::wait_type what, step next) {
        socket_.async_wait(what, [self = shared_from_this(), next](error_code failed) {
            failed ? self->finish() : self->run(next);
        });
    }

    void run(step next) {
        if (is_out_of_time_ || is_finished_ ||
            !contain("accepting a TLS connection", [&] { (this->*next)(); })) {
            finish();
        }
    }

    void wait_for_turn() {
        const auto queued = std::chrono::steady_clock::now();
        owner_.turns_->wait(turn_, address(), [self = shared_from_this(), queued] {
            self->begun_ += std::chrono::steady_clock::now() - queued; // not the client's delay
            self->run(&handshake::shake_hands);
        });
    }

    /// From now on; in place of the limit before.
    void limit(std::chrono::milliseconds time) {
        deadline_.expires_after(time);
        deadline_.async_wait([self = shared_from_this(), time](error_code cancelled) {
            // One that was moved or cancelled in the same moment may come all the same.
            const bool is_due = self->deadline_.expiry() <= std::chrono::steady_clock::now();
            if (!cancelled && is_due && self->socket_.is_open()) {
                self->on_deadline(time);
            }
        });
    }

    void on_deadline(std::chrono::milliseconds time) {
        if (!has_failed_) {
            note_failure(fmt::format("no handshake within {} ms", time.count()));
        }
        is_out_of_time_ = true;
        error_code ignored; // what waits for the socket comes to its end now
        socket_.cancel(ignored);
        owner_.turns_->release(turn_);
    }

    void on_first_octet() {
        char first = 0;
        error_code failed;
        socket_.receive(asio::buffer(&first, 1), tcp_socket::message_peek, failed);
        if (failed == asio::error::would_block) {
            return wait(tcp_socket::wait_read, &handshake::on_first_octet);
        }
        if (failed) {
            return finish(); // it was only a look whether the port is open
        }
        if (first == tls_handshake_record) {
            limit(owner_.settings_.handshake_timeout);
            session_ = std::make_unique<tls::session>(
                owner_.keys_->current(), socket_.native_handle(), tls::session::side::acceptor
            );
            return wait_for_turn();
        }
        if (through_ == entrance::either) {
            return hand_over();
        }
        fail("it does not speak TLS");
    }

    void shake_hands() {
        switch (const tls::progress is = session_->shake_hands()) {
        case tls::progress::wants_read:
        case tls::progress::wants_write:
            return wait(wait_of(is), &handshake::wait_for_turn);
        case tls::progress::done:
            return on_secured();
        case tls::progress::ended:
            return fail("it closed the connection during the handshake");
        case tls::progress::failed:
            return fail(session_->failure());
        }
    }

    void on_secured() {
        const std::string address = peer_.address().to_string();
        if (owner_.settings_.verifies_host_name && session_->peer_subject() &&
            !session_->is_peer_named(address)) {
            return fail("its certificate is not for its address");
        }
        hand_over();
    }

    /// The socket moves to the loop of its shard.
    void hand_over() {
        error_code failed;
        const auto descriptor = socket_.release(failed);
        tcp_socket moved{shard_.context()};
        moved.assign(peer_.protocol(), descriptor, failed);
        if (failed) {
            session_.reset(); // before its socket
            ::close(descriptor);
            return finish();
        }
        moved.non_blocking(true, failed); // one that breaks now is found broken by its first read
        lease_.set_owner(nullptr);
        owner_.start_connection_(
            stream_socket{std::move(moved), std::move(session_), std::move(lease_)}, peer_, shard_
        );
        is_handed_over_ = true;
        finish();
    }

    /// Closing at once might reset the connection, and the other side would never know why.
    void fail(std::string_view why) {
        note_failure(why);
        error_code failed;
        socket_.shutdown(tcp_socket::shutdown_send, failed);
        if (failed) {
            return finish();
        }
        limit(farewell_timeout);
        wait(tcp_socket::wait_read, &handshake::drain);
    }

    void drain() {
        std::array<char, 4096> unwanted{};
        error_code failed;
        socket_.read_some(asio::buffer(unwanted), failed);
        if (failed && failed != asio::error::would_block) {
            return finish();
        }
        wait(tcp_socket::wait_read, &handshake::drain);
    }

    void note_failure(std::string_view why) {
        has_failed_ = true;
        ++owner_.counters_.handshakes_failed;
        owner_.log_.line(
            std::chrono::steady_clock::now(),
            log_level::warning,
            "TLS handshake failed peer={} reason=\"{}\"",
            endpoint_text(peer_),
            why
        );
    }

    /// Last of all. Further calls have no effect.
    void finish() {
        if (std::exchange(is_finished_, true)) {
            return;
        }
        owner_.running_.erase(place_);
        if (--owner_.running_counts_[address()] == 0) {
            owner_.running_counts_.erase(address());
        }
        owner_.turns_->release(turn_);
        deadline_.cancel();
        session_.reset();   // before its socket
        error_code ignored; // the descriptor is gone in any case
        socket_.close(ignored);
        lease_.release();
        --owner_.counters_.handshakes_open;
        if (!is_handed_over_) {
            ++owner_.counters_.closed;
            owner_.release_(peer_.address());
        }
    }

    tcp_socket socket_;
    descriptor_budget::lease lease_;
    tcp::endpoint peer_;
    io_shard& shard_;
    entrance through_;
    tls_acceptor& owner_;
    timer deadline_;
    std::list<handshake*>::iterator place_{};
    std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
    std::unique_ptr<tls::session> session_;
    tls::handshake_turns::ticket turn_;
    bool has_failed_ = false;
    bool is_out_of_time_ = false;
    bool is_handed_over_ = false;
    bool is_finished_ = false;
};

tls_acceptor::tls_acceptor(
    asio::io_context& own,
    client_tls_settings configured,
    network_counters& counters,
    std::function<void(const asio::ip::address&)> release,
    connection_starter start_connection
)
    : own_(own)
    , settings_(std::move(configured))
    , counters_(counters)
    , release_(std::move(release))
    , start_connection_(std::move(start_connection))
    , keys_(std::make_shared<tls_keys>(own, own, settings_.keys, "clients"))
    , turns_(std::make_shared<tls::handshake_turns>(own, 100)) {
    if (settings_.reloads_files) {
        keys_->follow_files(settings_.reload_interval);
    }
}

void tls_acceptor::accept(
    tcp_socket socket,
    descriptor_budget::lease lease,
    const tcp::endpoint& peer,
    io_shard& shard,
    entrance through
) {
    asio::post(
        own_,
        [this, socket = std::move(socket), lease = std::move(lease), peer, &shard, through](
        ) mutable { begin(std::move(socket), std::move(lease), peer, shard, through); }
    );
}

void tls_acceptor::begin(
    tcp_socket socket,
    descriptor_budget::lease lease,
    const tcp::endpoint& peer,
    io_shard& shard,
    entrance through
) {
    if (counters_.handshakes_open < settings_.handshake_count_max ||
        try_make_room(peer.address())) {
        const auto added = std::make_shared<handshake>(
            std::move(socket), std::move(lease), peer, shard, through, *this
        );
        return added->start();
    }
    ++counters_.handshakes_refused;
    ++counters_.closed;
    log_.line(
        std::chrono::steady_clock::now(),
        log_level::warning,
        "TLS handshake refused peer={} reason=\"{} handshakes are in progress\"",
        endpoint_text(peer),
        settings_.handshake_count_max
    );
    release_(peer.address());
}

/// Handshakes that make progress are left alone: when all clients reconnect at once, they would
/// replace each other and none would finish.
bool tls_acceptor::try_make_room(const asio::ip::address& newcomer) {
    constexpr std::size_t look_count_max = 16;
    const auto now = std::chrono::steady_clock::now();
    const auto own = running_counts_.find(newcomer);
    const std::size_t own_count = 1 + (own == running_counts_.end() ? 0 : own->second);
    auto each = running_.begin();
    for (std::size_t left = std::min(running_.size(), look_count_max); left > 0; --left, ++each) {
        if ((*each)->is_stalled(now)) {
            (*each)->give_up(
                "it has stalled, and netty.server.outstandingHandshake.limit is reached"
            );
            return true;
        }
        if (running_counts_.at((*each)->address()) > 2 * own_count) {
            (*each)->give_up(
                "too many handshakes from its address (netty.server.outstandingHandshake.limit)"
            );
            return true;
        }
    }
    return false;
}

} // namespace conclave::net
