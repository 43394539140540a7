#include "server/ports/etcd/websocket_handshake.hpp"

#include "server/ports/etcd/gateway.hpp"
#include "server/ports/etcd/web_origin.hpp"

#include <conclave/identity.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>

namespace conclave::etcd {

namespace {

bool lists_word(bytes_view field, bytes_view word) {
    const bytes lower = text::lower_case(field);
    const std::vector<bytes_view> words = text::split(lower, ',');
    return std::ranges::find(words, word) != words.end();
}

/// Nothing if the client offers other subprotocols than "Bearer" and a token.
std::optional<bytes_view> token_in_subprotocols(const request_head& request) {
    const std::vector<bytes_view> offered =
        text::split(request.field("sec-websocket-protocol"), ',');
    if (offered.empty() || offered.front() != "Bearer") {
        return std::nullopt;
    }
    return offered.size() > 1 ? offered[1] : bytes_view{};
}

std::optional<bytes_view> token_in_cookie(const request_head& request) {
    constexpr bytes_view start = "token=";
    for (const bytes_view each : text::split(request.field("cookie"), ';')) {
        if (each.starts_with(start)) {
            return each.substr(start.size());
        }
    }
    return std::nullopt;
}

} // namespace

bool asks_for_websocket(const request_head& request) {
    return request.method == "GET" && is_gateway_path(request.path()) &&
           lists_word(request.field("upgrade"), "websocket") &&
           lists_word(request.field("connection"), "upgrade");
}

std::optional<http_refusal> objection_to_websocket(
    const http1_protocol& parsed, client_link link, const web_settings& settings
) {
    constexpr std::size_t key_size = 16;
    const request_head& request = parsed.head();
    if (!parsed.is_version_1_1() || parsed.is_within_request()) {
        return http_refusal{400, "a WebSocket needs HTTP/1.1 without a body"};
    }
    if (request.field("sec-websocket-version") != "13") {
        return http_refusal{400, "Sec-WebSocket-Version must be 13"};
    }
    if (base64_decoded(request.field("sec-websocket-key")).value_or("").size() != key_size) {
        return http_refusal{400, "Sec-WebSocket-Key must be 16 bytes in base64"};
    }
    if (is_from_forbidden_site(request, link, settings)) {
        return http_refusal{403, bytes{origin_refusal}};
    }
    return std::nullopt;
}

bytes websocket_acceptance(const request_head& request) {
    const bytes key =
        bytes{request.field("sec-websocket-key")} + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    std::array<unsigned char, SHA_DIGEST_LENGTH> hash{};
    SHA1(reinterpret_cast<const unsigned char*>(key.data()), key.size(), hash.data());
    return fmt::format(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Accept: {}\r\n{}\r\n",
        base64({reinterpret_cast<const char*>(hash.data()), hash.size()}),
        token_in_subprotocols(request) ? "Sec-WebSocket-Protocol: Bearer\r\n" : ""
    );
}

request_head
request_in_websocket(request_head request, client_link link, const web_settings& settings) {
    request.method = "POST";
    const auto cookie =
        is_from_unnamed_site(request, link, settings) ? std::nullopt : token_in_cookie(request);
    if (const auto token = cookie ? cookie : token_in_subprotocols(request)) {
        std::pair<bytes, bytes> field{"authorization", *token};
        request.fields.insert(request.fields.begin(), std::move(field));
    }
    return request;
}

} // namespace conclave::etcd
