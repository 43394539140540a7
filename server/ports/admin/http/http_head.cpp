#include "server/ports/admin/http/http_head.hpp"

#include <conclave/text.hpp>

namespace conclave::admin {

namespace {

namespace http = boost::beast::http;
using text::lower_case;

bytes text_of(boost::beast::string_view text) {
    return {text.data(), text.size()};
}

} // namespace

std::optional<http_response>
take_head(const http::request_header<>& head, bool is_chunked, http_request& into) {
    constexpr unsigned version_1_0 = 10;
    constexpr unsigned version_1_1 = 11;
    into.method = text_of(head.method_string());
    for (const auto& field : head) {
        into.fields.emplace_back(lower_case(text_of(field.name_string())), text_of(field.value()));
    }
    if (head.version() != version_1_0 && head.version() != version_1_1) {
        return problem(400, "unsupported HTTP version; use HTTP/1.0 or HTTP/1.1");
    }
    if (head.version() == version_1_1 && head.count(http::field::host) != 1) {
        return problem(400, "the request must have exactly one Host header");
    }
    const auto coding = head.find(http::field::transfer_encoding);
    if (coding != head.end() && (!is_chunked || lower_case(text_of(coding->value())) != "chunked" ||
                                 head.count(http::field::transfer_encoding) != 1)) {
        return problem(501, "unsupported Transfer-Encoding; only chunked is supported");
    }
    if (is_chunked && head.count(http::field::content_length) != 0) {
        return problem(
            400, "the request must not have both Content-Length and Transfer-Encoding: chunked"
        );
    }
    if (into.method == "OPTIONS" &&
        text_of(head.target()) == every_path) { // what the server can do at all
        into.path = every_path;
        return std::nullopt;
    }
    if (auto parsed = parse_target(text_of(head.target()), into); !parsed) {
        return problem(400, parsed.error());
    }
    return std::nullopt;
}

} // namespace conclave::admin
