#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/etcd/http1_session.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::etcd {

namespace {

constexpr bytes_view good_key_lines =
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

bytes upgrade_request(bytes_view path, bytes_view more = "", bytes_view key = good_key_lines) {
    return fmt::format(
        "GET {} HTTP/1.1\r\nHost: x:1\r\nConnection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\n"
        "{}{}\r\n",
        path,
        key,
        more
    );
}

/// `start`: the final bit and the opcode.
bytes client_frame(bytes_view payload, unsigned start = 0x81) {
    constexpr bytes_view mask = "\1\2\3\4";
    bytes made(1, static_cast<char>(start));
    made += static_cast<char>(0x80 + (payload.size() < 126 ? payload.size() : 127));
    for (int shift = payload.size() < 126 ? -1 : 56; shift >= 0; shift -= 8) {
        made += static_cast<char>(payload.size() >> static_cast<unsigned>(shift));
    }
    made += mask;
    for (std::size_t index = 0; index < payload.size(); ++index) {
        made += static_cast<char>(payload[index] ^ mask[index % 4]);
    }
    return made;
}

const bytes normal_close = "\x88\2\3\xe8";

/// A connection whose replica is played by the test.
class websocket_client {
public:
    /// @return the response
    bytes shake_hands(bytes_view request) {
        send(request);
        bytes response = output();
        if (auto next = server->take_successor()) {
            server = std::move(next);
            CHECK(server->holds_input());
            send({});
        }
        return response;
    }

    void send(bytes_view data) { server->receive(data, now, asked); }

    void answer(bytes message, std::optional<kv::error> end) {
        server->deliver({{1, asked.calls.back().stream}, std::move(message), nullptr, end}, asked);
    }

    [[nodiscard]] bytes output(std::size_t size_max = 10'000'000) {
        bytes out;
        server->take_output(out, size_max);
        return out;
    }

    web_settings settings;
    std::unique_ptr<session> server = std::make_unique<http1_session>(settings);
    session_requests asked;
    session::time_point now{std::chrono::hours{1}};
};

bytes watch_answer_with(bytes_view reason) {
    kv::watch_response made;
    made.cancel_reason = {reason};
    return kv::encode(made);
}

} // namespace

TEST_CASE("websocket: a call gets its answer and then the close frame", "[etcd][websocket]") {
    websocket_client client;
    CHECK(
        client.shake_hands(upgrade_request("/v3/kv/put") + client_frame(R"({"key":"YQ=="})")) ==
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
        "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n"
    );
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(kv::decode<kv::put_request>(client.asked.calls.front().request)->key == "a");
    client.answer({}, kv::error::none);
    CHECK(client.output() == "\x81\2{}" + normal_close);
    CHECK(client.server->is_over());
}

TEST_CASE("websocket: a message may come in fragments and pieces", "[etcd][websocket]") {
    const bytes input = client_frame(R"({"create_request":)", 0x01) + client_frame("hi", 0x89) +
                        client_frame("", 0x8a) + client_frame(bytes(200, ' '), 0x00) +
                        client_frame(R"({"key":"YQ=="}})", 0x80) + client_frame("{}", 0x82);
    const std::size_t piece_size = GENERATE(1U, 5U, 1000U);
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch"));
    for (std::size_t at = 0; at < input.size(); at += piece_size) {
        client.send(input.substr(at, piece_size));
    }
    CHECK(client.asked.calls.size() == 1);
    CHECK(client.asked.messages.size() == 2);
    CHECK(client.output() == "\x8a\2hi");
    CHECK_FALSE(client.server->awaits_rest_of_request());
}

TEST_CASE("websocket: each answer is one frame that no pong interrupts", "[etcd][websocket]") {
    const auto [size, head] = GENERATE(table<std::size_t, bytes>(
        {{125, "\x81\x7d"},
         {126, bytes{"\x81\x7e\0\x7e", 4}},
         {65'536, bytes{"\x81\x7f\0\0\0\0\0\1\0\0", 10}}}
    ));
    const bytes reason(size - bytes_view{R"({"result":{"cancel_reason":""}})"}.size(), 'x');
    const bytes frame = head + R"({"result":{"cancel_reason":")" + reason + "\"}}";
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch") + client_frame("{}"));
    client.answer(watch_answer_with(reason), std::nullopt);
    client.answer(watch_answer_with(reason), std::nullopt);
    bytes received = client.output(20);
    client.send(client_frame("p", 0x89));
    received += client.output();
    CHECK(received == frame + "\x8a\1p" + frame);
    std::vector<std::pair<std::uint32_t, std::size_t>> sent;
    client.server->take_sent(sent);
    CHECK(sent == decltype(sent){{1, 2 * watch_answer_with(reason).size()}});
}

TEST_CASE("websocket: a close frame of the client ends its call", "[etcd][websocket]") {
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch") + client_frame("{}"));
    client.send(client_frame("", 0x88) + client_frame("{}"));
    CHECK(client.asked.gone == std::vector<std::uint32_t>{1});
    CHECK(client.asked.messages.size() == 1);
    CHECK(client.output() == normal_close);
    CHECK(client.server->is_over());
    CHECK(client.server->failure().empty());
}

TEST_CASE("websocket: a malformed frame closes the connection", "[etcd][websocket]") {
    const bytes bad = GENERATE(
        bytes{"\x81\2{}"},                           // not masked
        client_frame("{}", 0xc1),                    // a reserved bit
        client_frame("{}", 0x83),                    // an unknown kind of data
        client_frame("", 0x8b),                      // an unknown control frame
        client_frame("{}", 0x80),                    // continues nothing
        client_frame("{", 0x01) + client_frame("}"), // does not continue
        client_frame("", 0x09),                      // a ping in fragments
        client_frame(bytes(126, 'x'), 0x89)          // a ping that is too long
    );
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch") + bad);
    CHECK(client.asked.calls.empty());
    CHECK(client.output() == "\x88\2\3\xea");
    CHECK_FALSE(client.server->failure().empty());
}

TEST_CASE("websocket: an unfinished request is timed and bounded", "[etcd][websocket]") {
    websocket_client client;
    client.settings.message_size_max = 1000;
    client.shake_hands(upgrade_request("/v3/kv/put"));
    CHECK_FALSE(client.server->awaits_rest_of_request());
    CHECK_FALSE(client.server->is_busy());
    const bytes large = client_frame(R"({"key":")" + bytes(200'000, 'a'));
    client.send(GENERATE_COPY(large.substr(0, 1), client_frame("", 0x01), client_frame("{")));
    CHECK(client.server->awaits_rest_of_request());

    websocket_client other;
    other.settings.message_size_max = 1000;
    other.shake_hands(upgrade_request("/v3/kv/put") + large.substr(0, 50'000));
    CHECK(other.server->input_size() > 49'000);
    other.send(large.substr(50'000, 50'000));
    CHECK_THAT(other.output(), Catch::Contains("larger than max") && Catch::EndsWith(normal_close));
}

TEST_CASE("websocket: a client that does not read is not read", "[etcd][websocket]") {
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch") + client_frame("{}"));
    SECTION("its pongs") {
        for (int count = 0; count < 1000; ++count) {
            client.send(client_frame(bytes(100, 'p'), 0x89));
        }
    }
    SECTION("its answers") {
        client.answer(watch_answer_with(bytes(2'000'000, 'x')), std::nullopt);
        CHECK_FALSE(client.server->has_room_for_answers());
    }
    CHECK_FALSE(client.server->wants_input());
    CHECK(client.server->answer_size() > 100'000);
    CHECK_FALSE(client.output().empty());
    CHECK(client.server->wants_input());
}

TEST_CASE("websocket: the time of a call counts from its request", "[etcd][websocket]") {
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/kv/put"));
    client.now += 2 * call_timeout;
    client.send(client_frame("{}"));
    client.server->on_time(client.now + call_timeout / 2, client.asked);
    CHECK(client.output().empty());
    CHECK(client.server->has_deadline());
    client.server->on_time(client.now + call_timeout, client.asked);
    CHECK_THAT(client.output(), Catch::Contains("request timed out"));
    CHECK(client.asked.gone.size() == 1);
}

TEST_CASE("websocket: a call that is under way has no time limit", "[etcd][websocket]") {
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/maintenance/defragment"));
    client.send(client_frame("{}"));
    const kv::call_id call{1, client.asked.calls.at(0).stream};
    client.server->deliver(
        {call, {}, nullptr, std::nullopt, kv::delay_news::under_way}, client.asked
    );
    client.server->on_time(client.now + 10 * call_timeout, client.asked);
    CHECK(client.output().empty());
    CHECK(client.asked.gone.empty());
}

TEST_CASE("websocket: a server that stops closes it", "[etcd][websocket]") {
    websocket_client client;
    client.shake_hands(upgrade_request("/v3/watch") + GENERATE(bytes{}, client_frame("{}")));
    client.server->stop();
    CHECK(client.server->has_deadline());
    client.server->on_time(client.now, client.asked);
    CHECK_THAT(client.output(), Catch::Contains("\x88\2\3"));
    CHECK(client.server->is_over());
    CHECK(client.asked.gone.size() == client.asked.calls.size());
}

TEST_CASE("websocket: a bad handshake is refused", "[etcd][websocket]") {
    const auto status_of_handshake = [](const bytes& request) {
        websocket_client client;
        client.settings.cors_origins = {"https://a.example"};
        return client.shake_hands(request).substr(9, 3);
    };
    const bytes path = "/v3/watch";
    CHECK(status_of_handshake(upgrade_request(path, "", "Sec-WebSocket-Version: 8\r\n")) == "400");
    CHECK(status_of_handshake(upgrade_request(path, "", "Sec-WebSocket-Version: 13\r\n")) == "400");
    CHECK(status_of_handshake(upgrade_request(path, "Content-Length: 2\r\n") + "{}") == "400");
    CHECK(status_of_handshake(upgrade_request(path, "Origin: https://b.example\r\n")) == "403");
    CHECK(status_of_handshake(upgrade_request(path, "Origin: https://a.example\r\n")) == "101");
    CHECK(status_of_handshake(upgrade_request("/version")) == "200");
}

TEST_CASE("websocket: another site gets no login from the browser", "[etcd][websocket]") {
    const auto login_with = [](const bytes& lines) {
        websocket_client client;
        client.settings.cors_origins = {"*", "https://a.example"};
        client.shake_hands(upgrade_request("/v3/kv/put", lines) + client_frame("{}"));
        return client.asked.calls.at(0).token;
    };
    const bytes cookie = "Cookie: a=b; token=c\r\n";
    const bytes protocol = "Sec-WebSocket-Protocol: Bearer, p\r\n";
    CHECK(login_with("Authorization: a\r\n") == "a");
    CHECK(login_with(protocol) == "p");
    CHECK(login_with(cookie + protocol) == "c");
    CHECK(login_with(cookie + "Origin: https://x:1\r\n") == "c");
    CHECK(login_with(cookie + "Origin: https://a.example\r\n") == "c");
    CHECK(login_with(cookie + "Origin: https://b.example\r\n").empty());
    CHECK(login_with(cookie + protocol + "Origin: null\r\n") == "p");
}

} // namespace conclave::etcd
