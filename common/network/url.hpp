/// The addresses of HTTP servers, and percent-encoding.
#pragma once

#include <conclave/result.hpp>
#include <conclave/server_list.hpp>

#include <optional>
#include <string_view>

namespace conclave {

struct http_origin {
    endpoint at;
    bool is_encrypted = false;
};

/// Reads "[http://|https://]host[:port][/path]", and drops the path.
/// @param usual_port  0: the text must have a port
[[nodiscard]] std::optional<http_origin>
parse_origin(std::string_view text, std::uint16_t usual_port = 0);

/// Decodes "%41" and, if `plus_is_space`, "+". The error is a sentence.
[[nodiscard]] result<bytes, bytes> percent_decoded(bytes_view text, bool plus_is_space);

/// Keeps "/" and the characters that a path may have, except "+". Others become "%XX".
[[nodiscard]] bytes percent_encoded(bytes_view path);

} // namespace conclave
