/// One socket of an etcd client.
#pragma once

#include "server/ports/etcd/call_dispatcher.hpp"
#include "server/ports/etcd/h2_session.hpp"
#include "server/ports/etcd/session.hpp"
#include "server/ports/net/sockets/io_shard.hpp"
#include "server/ports/net/sockets/memory_budget.hpp"
#include "server/ports/net/sockets/output_queue.hpp"
#include "server/ports/net/sockets/stream_socket.hpp"
#include "server/ports/net/sockets/timed_connection.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <vector>

namespace conclave::etcd {

/// Bytes that all connections have read and written. Any thread.
struct traffic_counters {
    std::atomic<std::uint64_t> received_size{0};
    std::atomic<std::uint64_t> sent_size{0};
};

/// The parts that the connections of one network thread share. Connections use them until they are
/// closed, not in their destructors.
struct io_lane {
    net::io_shard& shard;
    const h2_settings& settings;
    call_dispatcher& calls;
    traffic_counters& traffic;
    std::function<void(const net::asio::ip::address& peer)> on_closed;

    session_requests requests; ///< of the connection that is at work; else empty
    bytes output;              ///< likewise
};

/// Finds out from the first bytes which protocol the client speaks, and moves bytes between the
/// socket and the session of that protocol.
///
/// It keeps reading while the client does not read, because window updates come in there. When
/// it is closed in good order, the write side is shut first and input is drained for a while:
/// closing a socket with unread input would reset the connection, and might lose the last answer.
/// It stops reading while the replica has not taken much of what it handed over. Its requests and
/// answers count against the `net::common_budgets`.
///
/// While the server is unavailable, a new HTTP/2 connection gets no output before its first
/// request. A gRPC client waits for the server's SETTINGS, and uses its other endpoints meanwhile.
/// An HTTP client, such as a probe, sends its request at once.
///
/// Lives on the thread of its lane; kept alive by what it waits for, and by the dispatcher until it
/// is closed.
class connection final : public net::timed_connection,
                         public net::evictable,
                         public std::enable_shared_from_this<connection> {
public:
    /// No two connections have the same number while the server runs.
    connection(
        net::stream_socket socket,
        const net::tcp::endpoint& peer,
        std::uint32_t number,
        io_lane& lane
    );
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;

    void start();

    [[nodiscard]] bool on_sweep(time_point now) override;

    void evict(std::string_view reason) override;

    // ---- core thread ----

    [[nodiscard]] std::uint32_t number() const { return number_; }

    /// "ip:port"
    [[nodiscard]] bytes_view peer_text() const { return peer_text_; }

    [[nodiscard]] bytes_view tenant() const { return socket_.tenant(); }

    [[nodiscard]] bool is_encrypted() const { return socket_.is_encrypted(); }

    /// The encoded `kv::caller` that the client certificate names; empty if there is none.
    [[nodiscard]] bytes_view certified_user() const { return certified_user_; }

    /// The replica has begun with these calls and messages, or they were given up before that.
    void on_taken(const session_requests& taken);

    void deliver(std::vector<kv::call_output> answers);
    void deliver_metrics(std::uint32_t stream, std::shared_ptr<const bytes> page);

    /// Asks the client to leave.
    void stop();

    /// Finishes a held handshake, or asks an HTTP/2 client to leave.
    void set_available(bool is_available);

    /// Closes the connection at once.
    void cut_off();

    /// Where the core gathers the answers of a batch.
    [[nodiscard]] std::vector<kv::call_output>& answers_of_core() { return answers_of_core_; }

private:
    enum class phase {
        open,
        draining, ///< everything is sent and the write side is shut
        closed,
    };

    template <class Step>
    void run(Step step);

    template <class Step>
    [[nodiscard]] bool try_session(Step step);

    [[nodiscard]] bool is_held() const { return held_until_ != time_point::max(); }

    // Input.
    void wait_readable();
    void on_readable();
    void on_input(bytes_view data);
    [[nodiscard]] std::unique_ptr<session> make_session(bytes_view first) const;
    void hand_over();
    [[nodiscard]] bool has_handed_enough() const;
    [[nodiscard]] bool wants_input() const;
    void read_on();
    void read_held_input_later();
    void resume_later();
    void continue_session(time_point now);

    // Output.
    void flush();
    [[nodiscard]] bool write_next();
    void let_others_run();
    void wait_writable();
    void report_sent();
    void report_large_answers();
    void report_cost();

    // Silence.
    void check_silence_at(time_point when, bool has_pinged);
    void on_silence(bool is_ping_unanswered);

    // End.
    bool try_announce_stop();
    void finish_if_over();
    void shut_down();
    void drop(bytes_view reason);
    void close();
    [[nodiscard]] bool awaits_rest() const;
    [[nodiscard]] bool is_timed() const;
    void note_deadline();

    net::stream_socket socket_;
    const net::tcp::endpoint peer_;
    const bytes peer_text_;
    const std::uint32_t number_;
    const bytes certified_user_;
    io_lane& lane_;
    /// An open connection outlives its lane when the server restarts, and its session still counts
    /// the calls that it destroys.
    const std::shared_ptr<call_statistics> statistics_ = lane_.settings.web.calls;
    std::unique_ptr<session> session_; ///< null until the protocol is known
    bytes first_;                      ///< the input until then
    net::output_queue output_;         ///< output that the socket has not taken
    net::memory_budget::account request_memory_;
    net::memory_budget::account answer_memory_;
    std::size_t handed_size_ = 0; ///< bytes of requests on their way to the replica
    /// Streams and sizes of answers that are to be reported as sent (`kv::large_answer_size`).
    std::vector<std::pair<std::uint32_t, std::size_t>> large_answers_;
    time_point last_read_ = std::chrono::steady_clock::now();
    time_point deadline_ = time_point::max(); ///< of output that makes no progress, or of draining
    time_point stop_due_ = time_point::max(); ///< if the client does not confirm the stop before
    time_point held_until_ = time_point::max(); ///< the limit for a handshake that is held back
    /// Null without `silence_max`. The sweep would visit each idle connection four times a second.
    std::unique_ptr<net::timer> silence_timer_;
    phase phase_ = phase::open;
    bool is_reading_ = false;     ///< waits for readability, or for its turn with held input
    bool is_writing_ = false;     ///< waits until it may write again
    bool is_resuming_ = false;    ///< `resume_later` is under way
    bool is_watched_ = false;     ///< by the sweep of its shard
    bool has_peer_ended_ = false; ///< it will send nothing more
    std::vector<kv::call_output> answers_of_core_;
};

} // namespace conclave::etcd
