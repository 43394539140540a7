/// The server's side of a WebSocket to the JSON gateway.
#pragma once

#include "server/ports/etcd/session.hpp"
#include "server/ports/etcd/web_exchange.hpp"
#include "server/ports/etcd/websocket_frames.hpp"

namespace conclave::etcd {

/// Carries one exchange, as in etcd: the messages of the client are the body of its request, and
/// each line of its response is a message to the client. The WebSocket closes with the response.
///
/// The exchange bounds requests and answers as it does for HTTP. A client that does not read its
/// answers or pongs is not read either.
class websocket_session final : public session {
public:
    /// `input` is what has arrived after the handshake.
    websocket_session(std::uint32_t stream, std::unique_ptr<web_exchange> exchange, bytes input)
        : stream_(stream), exchange_(std::move(exchange)), held_input_(std::move(input)) {}

    void receive(bytes_view data, time_point now, session_requests& into) override;
    void deliver(kv::call_output what, session_requests& into) override;

    void note_time(time_point now) override { now_ = now; }

    void deliver_metrics(std::uint32_t /*stream*/, std::shared_ptr<const bytes> /*page*/) override {
    }

    void on_begun(std::uint32_t /*stream*/) override {}

    void take_output(bytes& out, std::size_t size_max) override;
    void take_sent(std::vector<std::pair<std::uint32_t, std::size_t>>& into) override;
    void on_time(time_point now, session_requests& into) override;
    void on_closed(session_requests& into) override;

    void stop() override { is_stopping_ = true; }

    [[nodiscard]] bool wants_input() const override;

    [[nodiscard]] bool holds_input() const override { return !has_received_; }

    [[nodiscard]] bool awaits_rest_of_request() const override;
    [[nodiscard]] std::size_t input_size() const override;
    [[nodiscard]] std::size_t answer_size() const override;
    [[nodiscard]] bool has_room_for_answers() const override;
    [[nodiscard]] bool is_busy() const override;
    [[nodiscard]] bool has_deadline() const override;

    [[nodiscard]] bool is_over() const override { return is_over_; }

    [[nodiscard]] bytes_view failure() const override { return failure_; }

private:
    /// The status of a close frame (RFC 6455, 7.4.1).
    enum class close_code : std::uint16_t {
        normal = 1000,
        going_away = 1001,
        protocol_error = 1002
    };

    void read_frames(bytes_view data, session_requests& into);
    void close(close_code why, session_requests& into);
    [[nodiscard]] bool begin_frame(bytes& out);
    [[nodiscard]] bool is_unused() const;

    const std::uint32_t stream_;
    const std::unique_ptr<web_exchange> exchange_;
    time_point now_{};

    bytes held_input_;
    bool has_received_ = false;
    websocket_reader reader_;

    bytes pongs_;                     ///< whole frames, which wait for the end of the current one
    std::size_t frame_rest_size_ = 0; ///< bytes of the exchange's body that the current frame lacks
    bool is_frame_final_ = true;      ///< the newest frame ends its line
    std::optional<close_code> closing_; ///< the exchange is given up
    bool is_stopping_ = false;
    bool is_over_ = false;
    bytes_view failure_;
};

} // namespace conclave::etcd
