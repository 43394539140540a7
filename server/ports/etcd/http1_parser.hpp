/// Reads one request of HTTP/1.1.
#pragma once

#include "server/ports/etcd/web_exchange.hpp"

namespace conclave::etcd {

/// The request line and header fields may take so much.
inline constexpr std::size_t http1_head_size_max = std::size_t{64} << 10U;

/// The answer to a malformed request.
struct http1_refusal {
    unsigned status{};
    bytes_view text;
};

/// Takes the bytes of a connection and separates head, body and the next request. The library that
/// does it, Boost.Beast, stays in the .cpp file.
class http1_parser {
public:
    http1_parser();
    ~http1_parser();
    http1_parser(const http1_parser&) = delete;
    http1_parser& operator=(const http1_parser&) = delete;

    /// Takes bytes off the front of `data`, up to the end of the request. The rest, if the
    /// request is not complete, must come again with more bytes after it.
    /// @return why the request cannot be read; the parser must not be used again then
    [[nodiscard]] std::optional<http1_refusal> parse(bytes_view& data);

    /// True from the moment on when the head has been read.
    [[nodiscard]] bool has_head() const;

    /// Precondition: `has_head()`, as for the following.
    [[nodiscard]] const web_request& head() const;

    /// The client has not said that it closes the connection after the response.
    [[nodiscard]] bool keeps_alive() const;

    /// False for HTTP/1.0, which has no chunked bodies.
    [[nodiscard]] bool understands_chunks() const;

    /// The client sends the body when it is told to.
    [[nodiscard]] bool expects_continue() const;

    /// The part of the body that the last call of `parse` has read. Views of its argument.
    [[nodiscard]] const std::vector<bytes_view>& body() const;

    /// The whole request has been read.
    [[nodiscard]] bool is_done() const;

private:
    class content;
    std::unique_ptr<content> content_;
};

} // namespace conclave::etcd
