/// One connection to the HTTP server. Private to this folder.
#pragma once

#include "server/ports/admin/http/http_exchange.hpp"
#include "server/ports/admin/http/http_server.hpp"
#include "server/ports/admin/http/http_stream.hpp"
#include "server/ports/admin/http/stream_queue.hpp"

#include <conclave/rate_limited_log.hpp>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <list>
#include <optional>

namespace conclave::admin {

/// Through which of the listeners a connection came.
struct door_facts {
    std::size_t index = 0;
    bool is_local = false;
    http_security security;
    current_keys renewed_keys{}; ///< empty: the keys never change
};

/// Reads a request, has it answered, reads the next one. Kept alive by what it waits for, and by
/// the exchange that the service holds while it answers.
class http_connection final : public http_exchange,
                              public std::enable_shared_from_this<http_connection> {
public:
    using executor = http_stream::executor_type;
    using socket = http_stream::socket;
    using error_code = http_stream::error_code;

    /// What connections of one server share.
    struct surroundings {
        http_limits limits;
        http_service* service = nullptr;
        tls::handshake_turns* handshakes = nullptr;
        std::size_t connection_count = 0;
        std::size_t stream_count = 0;
        stream_backlog backlog;
        std::list<http_connection*> responding; ///< oldest response first
        std::size_t response_sum = 0;           ///< bytes of these responses
        rate_limited_log drops;
        bool is_stopping = false;
    };

    /// `shared` must outlive the connection.
    http_connection(socket accepted, door_facts door, surroundings& shared);
    ~http_connection() override;
    http_connection(const http_connection&) = delete;
    http_connection& operator=(const http_connection&) = delete;

    void start();

    /// Answers without looking at the request, and closes: there are too many connections.
    void turn_away();

    /// Closes it if nothing is under way, else once that is over. Streams end at once.
    void wind_up();

    /// Closes it at once for the sake of others, and logs why.
    void drop(std::string_view reason);

    [[nodiscard]] const asio::ip::address& peer() const { return stream_.peer(); }

    /// Its first request has not arrived, and no input waits to be read.
    [[nodiscard]] bool is_unused();

    /// Since when it waits for its client to send a request or to take a response; the end of time
    /// if it does not.
    [[nodiscard]] std::chrono::steady_clock::time_point waiting_since() const;

    [[nodiscard]] const http_request& request() const override { return request_; }

    void respond(http_response response) override;
    void begin_stream(http_response head, std::function<void()> gone) override;
    void send(const stream_part_pointer& part) override;
    void on_drained(std::function<void()> then) override;
    void end_stream() override;
    void abort_stream() override;

private:
    enum class phase { reading, serving, responding, streaming, draining, closed };

    void secure();
    void refuse(unsigned status, bytes_view reason);
    void read_request();
    void parse();
    [[nodiscard]] bool admit();
    void continue_request();
    void receive();
    void serve();
    [[nodiscard]] bool has_begun() const;
    void write(bytes content, bool keeps_alive);
    void count_response();
    void forget_response();
    void on_written(bool keeps_alive);
    [[nodiscard]] bool may_stream() const;
    [[nodiscard]] bool keeps_up(std::size_t size) const;
    void write_stream();
    void write_stream_octets(bytes_view octets);
    void await_end_of_peer();
    void drain();
    void read_and_forget();
    void close();
    void leave();
    void limit(std::chrono::milliseconds from_now);
    void on_deadline();

    surroundings& shared_;
    http_stream stream_;
    asio::steady_timer deadline_;
    door_facts door_;
    http1_protocol http_;
    bytes incoming_; ///< the buffer of the read that is under way
    std::size_t body_size_max_ = 0;
    phase phase_ = phase::reading;
    http_request request_;
    bytes output_; ///< being written, if it is no part of a stream
    stream_queue queue_;
    std::optional<std::list<http_connection*>::iterator> response_place_; ///< while responding
    std::chrono::steady_clock::time_point limited_at_; ///< when the deadline was set
    bool was_served_ = false;
    bool is_writing_ = false;
    bool is_counted_ = true;      ///< among the connections
    bool is_streaming_ = false;   ///< it counts as a stream
    bool is_ending_ = false;      ///< the stream is over once everything is written
    bool is_end_written_ = false; ///< the mark behind the last chunk, too
    bool is_late_ = false;        ///< the request did not arrive in time
    std::function<void()> gone_;
    std::function<void()> drained_;
    std::size_t drained_size_ = 0;
};

} // namespace conclave::admin
