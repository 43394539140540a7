/// Requests that are plain HTTP and no gRPC calls: etcd's JSON gateway, /version, /health,
/// /metrics.
///
/// Both protocols use it. `http1_session` and `h2_session` cut requests out of their connection,
/// ask `begin_exchange` for the exchange that answers one, and send its response in their own
/// framing.
#pragma once

#include "server/ports/etcd/call_statistics.hpp"
#include "server/ports/etcd/exchange_deadline.hpp"
#include "server/ports/etcd/json_conversion.hpp"
#include "server/ports/etcd/session.hpp"
#include "server/ports/http/message_parts.hpp"

#include <atomic>
#include <chrono>
#include <list>
#include <optional>

namespace conclave::etcd {

/// The properties of a connection that decide which web pages may use it.
enum class client_link {
    ordinary,
    plain_loopback,  ///< from this machine, without TLS
    with_certificate ///< the client has shown one
};

/// The answers to /health, for the metrics. Any thread.
struct health_counts {
    std::atomic<std::uint64_t> good{0};
    std::atomic<std::uint64_t> bad{0};
};

struct web_settings {
    bytes version{};                                      ///< of etcd, for /version
    bytes server = "Conclave";                            ///< the field `server` of each response
    std::size_t message_size_max = std::size_t{2} << 20U; ///< of a request, in protobuf
    bool certificate_is_login = true;                     ///< its common name is the user
    bool serves_probes_only = false;                      ///< /metrics, /health, /livez and /readyz
    bool has_gateway = true;                              ///< calls as JSON, also in a WebSocket
    /// The origins whose pages may use the port, such as "https://example.org". "*" allows all.
    std::vector<bytes> cors_origins{};
    bool allows_local_pages = false; ///< as "*", but only for origins with a loopback host
    std::shared_ptr<health_counts> health = std::make_shared<health_counts>();
    std::shared_ptr<call_statistics> calls = std::make_shared<call_statistics>();
};

/// One request and its response, as a state machine: the body and answers of the replica in, calls
/// and the response out. It knows no socket, no framing, no thread and no clock.
///
/// Owner: the session that it was made for.
class web_exchange {
public:
    virtual ~web_exchange() = default;

    // ---- the request ----

    /// Takes the next piece of the request's body. To be called also when the response is complete:
    /// the piece is ignored then.
    virtual void receive(bytes_view /*body*/, session_requests& /*into*/) {}

    /// The request has no more body. To be called once for each request, also for one without body.
    virtual void end_request(session_requests& /*into*/) {}

    /// Bytes of memory for the request: parts that wait for the rest, and unanswered messages.
    [[nodiscard]] virtual std::size_t held_size() const { return 0; }

    /// False while the client should send no more, because it does not read what it asked for,
    /// or because too many of its messages are unanswered.
    [[nodiscard]] virtual bool wants_body() const;

    /// True if a stream whose call has begun holds a part of a further message.
    [[nodiscard]] virtual bool awaits_rest_of_message() const { return false; }

    /// Ends the exchange with an error, and frees what `held_size` counts.
    virtual void refuse(kv::error /*why*/, session_requests& /*into*/) {}

    // ---- the replica ----

    /// Takes an answer to one of the calls of this exchange. See `exchange_of`.
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides move from it
    virtual void deliver(kv::call_output /*what*/, session_requests& /*into*/) {}

    /// Takes the page that `session_requests::metrics` asked for.
    virtual void deliver_metrics(bytes_view /*page*/) {}

    /// True while the replica has calls of this exchange.
    [[nodiscard]] bool has_calls() const { return !open_calls_.empty(); }

    /// The session reports the end of the request and delays to it.
    [[nodiscard]] exchange_deadline& deadline() { return deadline_; }

    /// The deadline has passed: gives up the calls that have not ended, and tells the client.
    void on_time_over(session_requests& into);

    /// The server stops: ends a response that would never end by itself.
    virtual void stop(session_requests& /*into*/) {}

    /// The client has left, or takes no more: gives up the calls that have not ended.
    void abandon(session_requests& into);

    // ---- the response ----

    /// Gives the response the header fields of CORS. `origin` must outlive the exchange.
    void allow_origin(bytes_view origin);

    /// Null until the response begins. Valid as long as the exchange.
    [[nodiscard]] const response_head* response() const {
        return response_ ? &*response_ : nullptr;
    }

    /// The part of the response's body that can be sent now. A response to HEAD is sent without it.
    /// Valid until the next call that is not const.
    [[nodiscard]] bytes_view body() const { return bytes_view{body_}.substr(sent_size_); }

    /// Bytes of memory for the body, of which some may be sent.
    [[nodiscard]] std::size_t body_memory_size() const { return body_.size() + later_size_; }

    /// About the bytes that are still to be sent, also those that `body` does not have yet.
    [[nodiscard]] std::size_t unsent_size() const { return body().size() + later_size_; }

    /// True if `body` grows as it is sent. Only then may it end within a line.
    [[nodiscard]] bool is_converting() const { return !later_.empty(); }

    /// True if `body` has messages whose amount the replica limits (`kv::is_paced`).
    [[nodiscard]] bool is_paced() const { return unsent_message_size_ > 0; }

    /// So many bytes of `body` have been sent.
    void on_body_sent(std::size_t size);

    /// True once `body` has the rest of the response.
    [[nodiscard]] bool is_complete() const { return has_ended_ && !is_converting(); }

    /// The size, in protobuf, of the messages of a watch that were sent since the last call. For
    /// `session::take_sent`.
    [[nodiscard]] std::size_t take_sent() { return std::exchange(sent_message_size_, 0); }

protected:
    /// `settings` must outlive the exchange.
    web_exchange(std::uint32_t stream, const web_settings& settings)
        : settings_(settings), stream_(stream) {}

    [[nodiscard]] const web_settings& settings() const { return settings_; }

    [[nodiscard]] std::uint32_t stream() const { return stream_; }

    /// Begins a call with the number `stream()` or the one below.
    void begin_call(started_call begun, session_requests& into);

    /// The replica has ended the call.
    void on_call_ended(std::uint32_t ended) { std::erase(open_calls_, ended); }

    /// Gives up the calls that have not ended, as if the replica had ended them with `why`.
    void end_calls(kv::error why, session_requests& into);

    /// `content_type` is empty for a response without a body.
    void begin_response(unsigned status, bytes_view content_type, name_values more = {});

    /// Continues the body of the response. `message_size`: see `take_sent`.
    void append_body(bytes_view text, std::size_t message_size = 0);

    /// Continues it with an answer, which is converted as the client reads.
    void append_body(json_conversion answer);

    void complete_response() { has_ended_ = true; }

    /// True after `complete_response`.
    [[nodiscard]] bool has_ended() const { return has_ended_; }

    /// The whole response at once.
    void respond(unsigned status, bytes_view content_type, bytes body, name_values more = {});

    /// The same with an answer. The response to a large one has no length.
    void respond(unsigned status, bytes_view content_type, json_conversion answer);

    /// The same with a line of text, as a Go server does it.
    void respond(unsigned status, bytes_view line, name_values more = {});

private:
    struct later_part {
        json_conversion answer;
        bytes text_after{};
    };

    void add_cors_fields();
    void drop_sent_body();
    void convert_more();

    const web_settings& settings_;
    bytes_view allowed_origin_; ///< empty: none
    std::uint32_t stream_;
    std::vector<std::uint32_t> open_calls_;
    exchange_deadline deadline_;
    std::optional<response_head> response_;
    bytes body_;
    std::size_t sent_size_ = 0;   ///< of `body_`
    std::list<later_part> later_; ///< the body after `body_`, which is not empty meanwhile
    std::size_t later_size_ = 0;
    bool has_ended_ = false;
    std::size_t unsent_message_size_ = 0; ///< of messages in `body_` and `later_`
    std::size_t sent_message_size_ = 0;
};

/// Begins to answer a request whose head has arrived. `stream` must be odd, as the numbers of
/// HTTP/2's streams are: the exchange may begin a second call with the number below. `settings`
/// must outlive the exchange.
[[nodiscard]] std::unique_ptr<web_exchange> begin_exchange(
    std::uint32_t stream,
    const request_head& request,
    client_link link,
    const web_settings& settings,
    session_requests& into
);

/// The stream whose exchange has begun the call `stream`.
[[nodiscard]] constexpr std::uint32_t exchange_of(std::uint32_t stream) {
    return stream | 1U;
}

} // namespace conclave::etcd
