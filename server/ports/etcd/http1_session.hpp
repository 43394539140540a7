/// The exchanges of a connection that speaks HTTP/1.1.
#pragma once

#include "server/ports/etcd/session.hpp"
#include "server/ports/etcd/web_exchange.hpp"
#include "server/ports/http/http1_protocol.hpp"

namespace conclave::etcd {

/// The request line and header fields may take so much.
inline constexpr std::size_t http1_head_size_max = std::size_t{64} << 10U;

/// Answers the requests of a connection one after the other. A client may send the next ones ahead;
/// they wait, and so does the client once they take too much.
class http1_session final : public session {
public:
    /// `settings` must outlive the session.
    explicit http1_session(const web_settings& settings, client_link link = client_link::ordinary)
        : settings_(settings), link_(link) {}

    void receive(bytes_view data, time_point now, session_requests& into) override;
    void deliver(kv::call_output what, session_requests& into) override;

    void note_time(time_point now) override { now_ = now; }

    void deliver_metrics(std::uint32_t stream, std::shared_ptr<const bytes> page) override;

    void on_begun(std::uint32_t /*stream*/) override {}

    void take_output(bytes& out, std::size_t size_max) override;
    void take_sent(std::vector<std::pair<std::uint32_t, std::size_t>>& into) override;
    void on_time(time_point now, session_requests& into) override;
    void on_closed(session_requests& into) override;
    void stop() override;
    [[nodiscard]] std::unique_ptr<session> take_successor() override;

    [[nodiscard]] bool wants_input() const override;
    [[nodiscard]] bool awaits_rest_of_request() const override;
    [[nodiscard]] std::size_t input_size() const override;
    [[nodiscard]] std::size_t answer_size() const override;
    [[nodiscard]] bool has_room_for_answers() const override;
    [[nodiscard]] bool can_resume() const override;
    [[nodiscard]] bool is_busy() const override;
    [[nodiscard]] bool has_deadline() const override;
    [[nodiscard]] bool is_over() const override;

private:
    void advance(session_requests& into);
    [[nodiscard]] bool read_some(session_requests& into);
    void begin_exchange_of(const request_head& head, session_requests& into);
    void switch_to_websocket(session_requests& into);
    void read_body(bytes_view piece, session_requests& into);
    void refuse(const http_refusal& why, session_requests& into);

    void write_response(bytes& to, std::size_t size_max);
    void write_body(bytes& to, std::size_t size_max);
    void end_exchange();

    [[nodiscard]] bool can_read_on() const;

    [[nodiscard]] std::size_t unsent_size() const { return output_.size() - taken_size_; }

    const web_settings& settings_;
    const client_link link_;
    time_point now_{};

    http1_protocol http_{http1_head_size_max};
    bool lacks_input_ = true; ///< the parser can do nothing with the input that it has

    std::uint32_t stream_ = 0;               ///< of the current request, or of the last one
    std::unique_ptr<web_exchange> exchange_; ///< null once the response is complete

    bytes output_;               ///< complete responses
    std::size_t taken_size_ = 0; ///< of `output_`
    std::vector<std::pair<std::uint32_t, std::size_t>> sent_;
    std::unique_ptr<session> successor_; ///< waits until the output is taken
    bool is_stopping_ = false;
    bool is_finished_ = false; ///< no further request is read
};

} // namespace conclave::etcd
