/// The server's side of HTTP/1.1.
#pragma once

#include "server/ports/etcd/http1_parser.hpp"
#include "server/ports/etcd/session.hpp"
#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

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
    void begin_exchange_of(const web_request& head, session_requests& into);
    void switch_to_websocket(bytes_view rest, session_requests& into);
    void read_body(session_requests& into);
    void refuse(const http1_refusal& why, session_requests& into);

    void write_response(bytes& to, std::size_t size_max);
    void write_head(bytes& to, const web_response& response);
    void write_body(bytes& to, std::size_t size_max);
    void end_exchange();

    [[nodiscard]] bool can_read_on() const;

    [[nodiscard]] std::size_t unsent_size() const { return output_.size() - taken_size_; }

    const web_settings& settings_;
    const client_link link_;
    time_point now_{};

    bytes input_;                          ///< not parsed yet
    bool lacks_input_ = true;              ///< the parser can do nothing with `input_` alone
    std::unique_ptr<http1_parser> parser_; ///< null between two requests
    std::size_t head_size_ = 0;            ///< bytes of input that `parser_` keeps

    std::uint32_t stream_ = 0;               ///< of the current request, or of the last one
    std::unique_ptr<web_exchange> exchange_; ///< null once the response is complete
    bool keeps_alive_ = true;
    bool has_body_ = true; ///< a response to HEAD has none
    bool is_chunked_ = false;
    bool is_head_written_ = false;

    bytes output_;               ///< complete responses
    std::size_t taken_size_ = 0; ///< of `output_`
    std::vector<std::pair<std::uint32_t, std::size_t>> sent_;
    std::unique_ptr<session> successor_; ///< waits until the output is taken
    bool is_stopping_ = false;
    bool is_finished_ = false; ///< no further request is read
};

} // namespace conclave::etcd
