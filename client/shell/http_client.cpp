#include "client/shell/http_client.hpp"

#include <conclave/client/tls.hpp>

#include <fmt/format.h>

namespace conclave::shell {

std::string to_string(const http_address& of) {
    return (of.is_encrypted ? "https://" : "") + host_and_port(of.at);
}

client::settings security_for_https(client::settings chosen) {
    if (!chosen.tls) {
        chosen.tls = client::make_tls_context({});
    }
    return chosen;
}

exchange send_http(
    event_loop& loop,
    const http_address& to,
    const client::settings& security,
    const http_request& request,
    reading how
) {
    std::string text = fmt::format(
        "{} {} HTTP/1.0\r\nHost: {}\r\n{}{}\r\n{}",
        request.method,
        request.target,
        host_and_port(to.at),
        request.fields,
        request.method == "POST" ? fmt::format("Content-Length: {}\r\n", request.body.size()) : "",
        request.body
    );
    return {loop, to.at, to.is_encrypted ? security : client::settings{}, std::move(text), how};
}

http_response split_response(std::string_view text) {
    const std::size_t head_end = text.find("\r\n\r\n");
    if (!text.starts_with("HTTP/") || head_end == std::string_view::npos) {
        return {};
    }
    return {text.substr(text.find(' ') + 1, 3), text.substr(head_end + 4)};
}

result<std::string, std::error_code> first_body_line(exchange& of, const wait_limit& limit) {
    auto line = of.next_line(limit);
    while (line && !line->empty()) {
        line = of.next_line(limit);
    }
    return line ? of.next_line(limit) : line;
}

} // namespace conclave::shell
