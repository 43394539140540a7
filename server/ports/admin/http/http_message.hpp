/// HTTP requests and responses as plain values: what the routes of the admin endpoint are written
/// against. Knows no socket.
#pragma once

#include "common/network/url.hpp"
#include "server/ports/http/message_parts.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <optional>
#include <string>

namespace conclave::admin {

/// The path of "OPTIONS *", which is about the server and no path of it (RFC 9110 9.3.7).
inline constexpr bytes_view every_path = "*";

/// One request whose head has been understood. `body` is empty until it was admitted and read.
struct http_request {
    bytes method; ///< as it came: "GET"
    bytes path;   ///< decoded, begins with "/", without "." and ".." components; or `every_path`
    name_values query;  ///< decoded; "?a&b=" gives a and b with empty values
    name_values fields; ///< of the head, names in lower case
    bytes body;
    bytes peer_ip;         ///< as text
    std::size_t door = 0;  ///< which of the listeners it came through
    bool is_local = false; ///< that listener is on a loopback address
    /// Of the client's certificate, if that is trusted and selects a tenant other than `default`.
    bytes certified_tenant{};
    bytes certified_subject{};

    /// The first field of that name (lower case); empty if there is none.
    [[nodiscard]] bytes_view field(bytes_view name) const {
        return first_value(fields, name).value_or(bytes_view{});
    }

    /// The first parameter of that name; nothing if there is none.
    [[nodiscard]] std::optional<bytes_view> parameter(bytes_view name) const {
        return first_value(query, name);
    }

    /// True for "?name", "?name=true" and "?name=1".
    [[nodiscard]] bool has_flag(bytes_view name) const;
};

struct http_response {
    unsigned status = 200;
    bytes content_type = "application/json";
    bytes body;
    name_values fields; ///< besides Content-Type and those that the connection adds
};

/// A problem as RFC 9457 wants it. `detail` is a sentence for a person: what is wrong, and what to
/// do about it.
[[nodiscard]] http_response problem(unsigned status, bytes_view detail);

/// Decodes the path and the parameters of the target ("/a%20b?c=d"). The error is a sentence.
[[nodiscard]] result<void, bytes> parse_target(bytes_view target, http_request& into);

/// Adds the fields that every response has. Without `length` the response is a stream.
[[nodiscard]] response_head
head_of(const http_response& response, std::optional<std::size_t> length, bytes date);

} // namespace conclave::admin
