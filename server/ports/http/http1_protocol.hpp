/// The server's side of HTTP/1.1, for every port that speaks it.
#pragma once

#include "server/ports/http/message_parts.hpp"

#include <conclave/result.hpp>

#include <memory>

namespace conclave {

/// The answer to a request that cannot be read or served.
struct http_refusal {
    unsigned status{};
    bytes reason;
};

/// Splits the input of a connection into requests, and frames their responses. It has no socket and
/// no clock. Boost.Beast, which parses and serializes, stays in the .cpp file.
class http1_protocol {
public:
    /// The part of a request that one call of `parse` has read.
    struct part {
        bool has_advanced = false; ///< false: the parser needs more input
        bool has_head = false;     ///< `head` is that of a new request
        bytes body;
    };

    /// Unparsed input may take so much: requests that are sent ahead, or the trailers of one.
    static constexpr std::size_t input_size_max = std::size_t{64} << 10U;

    /// @param head_size_max  bytes of the request line and the header fields
    explicit http1_protocol(std::size_t head_size_max);
    ~http1_protocol();
    http1_protocol(const http1_protocol&) = delete;
    http1_protocol& operator=(const http1_protocol&) = delete;

    // ---- requests ----

    void receive(bytes_view data) { input_ += data; }

    /// Reads up to the end of the current request, or begins the next one if that has ended. After
    /// a refusal, only its response may follow.
    [[nodiscard]] result<part, http_refusal> parse();

    /// Precondition: `parse` has returned the head of the current request.
    [[nodiscard]] const request_head& head() const;

    /// False for HTTP/1.0, which has no chunks.
    [[nodiscard]] bool is_version_1_1() const;

    [[nodiscard]] std::optional<std::uint64_t> content_length() const;

    /// The client sends the body only after `continue_response`.
    [[nodiscard]] bool expects_continue() const;

    /// True if a request has begun, and has not been read to its end.
    [[nodiscard]] bool is_within_request() const;

    /// Bytes that are received and not parsed.
    [[nodiscard]] std::size_t input_size() const { return input_.size(); }

    [[nodiscard]] bytes take_input() { return std::exchange(input_, {}); }

    /// Bytes of memory for the input and the head.
    [[nodiscard]] std::size_t memory_size() const;

    // ---- the response to the current request ----

    static constexpr bytes_view continue_response = "HTTP/1.1 100 Continue\r\n\r\n";

    /// True if another request may follow the response.
    [[nodiscard]] bool keeps_alive() const { return keeps_alive_; }

    void close_after_response() { keeps_alive_ = false; }

    /// Without a length, the body has chunks, or for HTTP/1.0 lasts until the connection closes.
    void write_head(bytes& to, const response_head& head);

    [[nodiscard]] bool is_head_written() const { return is_head_written_; }

    /// False for the response to HEAD.
    [[nodiscard]] bool has_body() const { return has_body_; }

    [[nodiscard]] bool is_chunked() const { return is_chunked_; }

    void write_body(bytes& to, bytes_view piece) const;

    /// The bytes after the body; often none.
    [[nodiscard]] bytes_view end_of_body() const { return is_chunked_ ? "0\r\n\r\n" : ""; }

private:
    class parser;

    [[nodiscard]] result<std::size_t, http_refusal> feed_parser();

    std::size_t head_size_max_;
    bytes input_;
    std::unique_ptr<parser> parser_; ///< null between two requests
    bool keeps_alive_ = false;
    bool has_body_ = true;
    bool is_chunked_ = false;
    bool is_head_written_ = false;
};

/// Appends `content`, which must not be empty, as one chunk.
void append_chunk(bytes& to, bytes_view content);

} // namespace conclave
