#include "test/unit/etcd/h2_client.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

namespace {

const std::string keep_alive = "/etcdserverpb.Lease/LeaseKeepAlive";

std::string status_of(const h2_client::answer& answer) {
    const auto text = answer.head.find("grpc-message");
    return answer.head.at("grpc-status") + (text == answer.head.end() ? "" : " " + text->second);
}

/// How a call ends that the server answers by itself.
std::string status_of_call(h2_pair& pair, const std::string& path, const bytes& body) {
    const std::uint32_t stream = pair.client.call(path, body);
    pair.run();
    CHECK(pair.client.answer_to(stream).is_closed);
    CHECK(pair.asked.calls.empty());
    return status_of(pair.client.answer_to(stream));
}

} // namespace

TEST_CASE("h2: a call reaches the replica and its answer the client", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("key"));
    pair.run();
    REQUIRE(pair.asked.calls.size() == 1);
    CHECK(pair.asked.calls.front().stream == stream);
    CHECK(pair.asked.calls.front().what == kv::method::put);
    CHECK(pair.asked.calls.front().request == "key");
    CHECK_FALSE(pair.asked.calls.front().needs_leader);

    pair.answer(stream, "done");
    const h2_client::answer& got = pair.client.answer_to(stream);
    CHECK(got.head.at(":status") == "200");
    CHECK(got.head.at("content-type") == "application/grpc");
    CHECK(got.body == as_message("done"));
    CHECK(status_of(got) == "0");
    CHECK(got.is_closed);
    CHECK(got.code == NGHTTP2_NO_ERROR);
    CHECK(pair.asked.gone.empty());
    CHECK(pair.server.input_size() == 0);
}

TEST_CASE("h2: an error is the whole answer", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("key"));
    pair.run();
    pair.answer(stream, {}, kv::error::lease_not_found);
    CHECK(status_of(pair.client.answer_to(stream)) == "5 etcdserver: requested lease not found");
    CHECK(pair.client.answer_to(stream).body.empty());
    CHECK(pair.client.answer_to(stream).is_closed);
}

TEST_CASE("h2: an answer in good order has a message even if that is empty", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("key"));
    pair.run();
    pair.answer(stream, {});
    CHECK(pair.client.answer_to(stream).body == as_message(""));
}

TEST_CASE("h2: metadata can ask for a leader", "[h2]") {
    h2_pair pair;
    pair.client.call(put, as_message("key"), {{"hasleader", "true"}, {"token", "ignored"}});
    pair.run();
    REQUIRE(pair.asked.calls.size() == 1);
    CHECK(pair.asked.calls.front().needs_leader);
}

TEST_CASE("h2: a malformed call gets the answer of etcd", "[h2]") {
    h2_pair pair;
    const auto status = [&pair](const bytes& body) {
        return status_of_call(pair, put, body);
    };
    CHECK(
        status_of_call(pair, "/etcdserverpb.KV/No", as_message("")) ==
        "12 unknown method No for service etcdserverpb.KV"
    );
    CHECK(
        status({'\1', '\0', '\0', '\0', '\0'}) ==
        "13 grpc: compressed flag set with identity or empty encoding"
    );
    CHECK(
        status({'\2', '\0', '\0', '\0', '\0'}) == "13 grpc: received unexpected payload format 2"
    );
    CHECK(
        status({'\0', '\0', '\x20', '\0', '\1'}) ==
        "8 grpc: received message larger than max (2097153 vs. 2097152)"
    );
    CHECK(status({'\0', '\0', '\0', '\0', '\7', 'a'}) == "2 unexpected EOF");
    CHECK(status({}) == "2 unexpected EOF");
    CHECK(pair.server.input_size() == 0);
    CHECK_FALSE(pair.server.is_over());
}

TEST_CASE("h2: an unknown compression is refused", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream =
        pair.client.call(put, as_message("x"), {{"grpc-encoding", "snappy"}});
    pair.run();
    CHECK(
        status_of(pair.client.answer_to(stream)) ==
        "12 grpc: Decompressor is not installed for grpc-encoding \"snappy\""
    );
}

TEST_CASE("h2: a malformed timeout resets the stream", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("x"), {{"grpc-timeout", "5x"}});
    pair.run();
    CHECK(pair.client.answer_to(stream).code == NGHTTP2_PROTOCOL_ERROR);
    CHECK(pair.asked.calls.empty());
}

TEST_CASE("h2: the health check says that the server serves", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call("/grpc.health.v1.Health/Check", as_message(""));
    pair.run();
    CHECK(pair.client.answer_to(stream).body == as_message("\x08\x01"));
    CHECK(status_of(pair.client.answer_to(stream)) == "0");
    CHECK(
        status_of_call(
            pair,
            "/grpc.health.v1.Health/Check",
            as_message("\x0a\x01"
                       "a")
        ) == "5 unknown service"
    );
}

TEST_CASE("h2: the health service lists the server", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call("/grpc.health.v1.Health/List", as_message(""));
    pair.run();
    CHECK(pair.client.answer_to(stream).body == as_message({"\n\6\n\0\x12\2\x08\1", 8}));
    CHECK(status_of(pair.client.answer_to(stream)) == "0");
}

TEST_CASE("h2: a watch of the health gets the present state and the stop", "[h2]") {
    const std::string path = "/grpc.health.v1.Health/Watch";
    h2_pair pair;
    const std::uint32_t server = pair.client.call(path, as_message(""));
    const std::uint32_t unknown = pair.client.call(path, as_message("\n\1a"));
    pair.run();
    CHECK(pair.client.answer_to(server).body == as_message("\x08\1"));
    CHECK(pair.client.answer_to(unknown).body == as_message("\x08\3"));
    CHECK_FALSE(pair.client.answer_to(server).is_closed);
    CHECK_FALSE(pair.client.answer_to(unknown).is_closed);
    CHECK_FALSE(pair.server.awaits_rest_of_request());

    pair.server.stop();
    pair.run();
    CHECK(pair.client.answer_to(server).body == as_message("\x08\1") + as_message("\x08\2"));
    CHECK(pair.client.answer_to(unknown).body == as_message("\x08\3"));
    CHECK(pair.server.is_over());
}

// ---- streams ----

TEST_CASE("h2: a watch begins with its head and takes messages until it is reset", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(watch, {}, {}, false);
    pair.run();
    REQUIRE(pair.asked.calls.size() == 1);
    CHECK(pair.asked.calls.front().what == kv::method::watch);

    pair.client.send(stream, as_message("a") + as_message("b"));
    pair.run();
    REQUIRE(pair.asked.messages.size() == 2);
    CHECK(pair.asked.messages[0].content == "a");
    CHECK(pair.asked.messages[1].content == "b");

    pair.answer(stream, "1", std::nullopt);
    pair.answer(stream, "2", std::nullopt);
    CHECK(pair.client.answer_to(stream).body == as_message("1") + as_message("2"));
    CHECK_FALSE(pair.client.answer_to(stream).is_closed);

    pair.client.reset(stream);
    pair.run();
    CHECK(pair.asked.gone == std::vector{stream});
}

TEST_CASE("h2: a watch continues when its client sends no more", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(watch, as_message("a"));
    pair.run();
    pair.answer(stream, "1", std::nullopt);
    CHECK_FALSE(pair.client.answer_to(stream).is_closed);
    CHECK(pair.asked.gone.empty());

    pair.answer(stream, {}, kv::error::no_leader);
    CHECK(pair.client.answer_to(stream).is_closed);
    CHECK(status_of(pair.client.answer_to(stream)) == "14 etcdserver: no leader");
}

TEST_CASE("h2: a stream of keep-alives ends after the last answer", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(keep_alive, as_message("a") + as_message("b"));
    pair.run();
    pair.answer(stream, "1", std::nullopt);
    CHECK_FALSE(pair.client.answer_to(stream).is_closed);
    pair.answer(stream, "2", std::nullopt);
    CHECK(pair.client.answer_to(stream).is_closed);
    CHECK(status_of(pair.client.answer_to(stream)) == "0");
    CHECK(pair.asked.gone == std::vector{stream});
}

TEST_CASE("h2: a message that others get as well follows the own part", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(watch, {}, {}, false);
    pair.run();
    const auto events = std::make_shared<const bytes>("events");
    pair.server.deliver({{1, stream}, "head", events, std::nullopt}, pair.asked);
    pair.run();
    CHECK(pair.client.answer_to(stream).body == as_message("headevents"));
    std::vector<std::pair<std::uint32_t, std::size_t>> sent;
    pair.server.take_sent(sent);
    REQUIRE(sent.size() == 1);
    CHECK(sent.front() == std::pair{stream, std::size_t{10}});
}

// ---- the end of calls ----

TEST_CASE("h2: a call that its client gives up is gone and a late answer has no effect", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("key"));
    pair.run();
    pair.client.reset(stream);
    pair.run();
    CHECK(pair.asked.gone == std::vector{stream});
    pair.answer(stream, "late");
    CHECK(pair.client.answer_to(stream).body.empty());
}

TEST_CASE("h2: a call ends after 7 s or when its client has asked for that", "[h2]") {
    h2_pair pair;
    const std::uint32_t patient = pair.client.call(put, as_message("a"), {{"grpc-timeout", "1H"}});
    const std::uint32_t hasty = pair.client.call(put, as_message("b"), {{"grpc-timeout", "500m"}});
    const std::uint32_t endless = pair.client.call(watch, {}, {{"grpc-timeout", "1S"}}, false);
    pair.run();
    CHECK(pair.server.has_deadline());

    pair.server.on_time(pair.now += 500ms, pair.asked);
    pair.run();
    CHECK(status_of(pair.client.answer_to(hasty)) == "14 etcdserver: request timed out");
    CHECK(pair.asked.gone == std::vector{hasty});
    CHECK_FALSE(pair.client.answer_to(patient).is_closed);

    pair.server.on_time(pair.now += 6500ms, pair.asked);
    pair.run();
    CHECK(pair.client.answer_to(patient).is_closed);
    CHECK_FALSE(pair.client.answer_to(endless).is_closed);
    CHECK_FALSE(pair.server.has_deadline());
}

TEST_CASE("h2: the calls of a closed connection are gone", "[h2]") {
    h2_pair pair;
    const std::uint32_t first = pair.client.call(put, as_message("a"));
    const std::uint32_t second = pair.client.call(watch, {}, {}, false);
    pair.client.call(put, "", {}, false); // has not begun
    pair.run();
    pair.server.on_closed(pair.asked);
    CHECK(pair.asked.gone == std::vector{first, second});
    CHECK(pair.server.input_size() == 0);
}

TEST_CASE("h2: a stop ends streams and lets calls finish", "[h2]") {
    h2_pair pair;
    const std::uint32_t call = pair.client.call(put, as_message("a"));
    const std::uint32_t stream = pair.client.call(watch, {}, {}, false);
    pair.run();
    pair.server.stop();
    pair.run();
    CHECK(pair.client.is_told_to_leave());
    CHECK(status_of(pair.client.answer_to(stream)) == "14 etcdserver: server stopped");
    CHECK_FALSE(pair.server.is_over());
    pair.answer(call, "done");
    CHECK(pair.client.answer_to(call).body == as_message("done"));
    CHECK(pair.server.is_over());
    CHECK(pair.server.failure().empty());
}

TEST_CASE("h2: no call that crosses the announcement of a stop is refused", "[h2]") {
    const bool is_overtaken_by_confirmation = GENERATE(false, true);
    h2_pair pair;
    pair.run();
    const std::uint32_t call = pair.client.call(put, as_message("a"));
    const std::uint32_t stream = pair.client.call(watch, {}, {}, false);
    const bytes calls = pair.client.take_output();

    REQUIRE(pair.server.announce_stop());
    bytes announcement;
    pair.server.take_output(announcement, 1000);
    pair.client.receive(announcement);
    CHECK(pair.client.is_told_to_leave());
    CHECK_FALSE(pair.server.is_over());
    const bytes reply = pair.client.take_output();
    pair.server.receive(
        is_overtaken_by_confirmation ? reply + calls : calls + reply, pair.now, pair.asked
    );
    pair.run();

    CHECK(status_of(pair.client.answer_to(stream)) == "14 etcdserver: server stopped");
    pair.answer(call, "done");
    CHECK(pair.client.answer_to(call).body == as_message("done"));
    CHECK(pair.server.is_over());
    CHECK(pair.server.failure().empty());
}

TEST_CASE("h2: a call that arrives before the GOAWAY has left is not begun", "[h2]") {
    h2_pair pair;
    pair.client.call(put, as_message("a"));
    pair.run();
    pair.server.stop();
    pair.client.call(put, as_message("late"));
    pair.server.receive(pair.client.take_output(), pair.now, pair.asked);
    pair.run();
    CHECK(pair.client.is_told_to_leave());
    CHECK(pair.asked.calls.size() == 1);
}

TEST_CASE("h2: stray frames of gRPC clients end no call", "[h2]") {
    using namespace std::string_literals;
    const bytes stray = GENERATE(
        "\0\0\x08\x07\0\0\0\0\0\0\0\0\x01\0\0\0\0"s, // a GOAWAY that names stream 1
        "\0\0\x04\x03\0\0\0\0\x09\0\0\0\x08"s,       // a reset of stream 9
        "\0\0\x04\x08\0\0\0\0\x09\0\0\x01\0"s        // a window update of stream 9
    );
    const std::size_t piece_size = GENERATE(1U, 4U, 10U, 1000U);
    h2_pair pair;
    pair.run();
    const std::uint32_t first = pair.client.call(put, as_message("a"));
    bytes input = stray + pair.client.take_output() + stray + stray;
    const std::uint32_t second = pair.client.call(put, as_message("b"));
    input += pair.client.take_output() + stray;

    for (std::size_t at = 0; at < input.size(); at += piece_size) {
        pair.server.receive(bytes_view{input}.substr(at, piece_size), pair.now, pair.asked);
    }
    pair.run();
    REQUIRE(pair.asked.calls.size() == 2);
    pair.answer(first, "one");
    pair.answer(second, "two");
    CHECK(pair.client.answer_to(first).body == as_message("one"));
    CHECK(pair.client.answer_to(second).body == as_message("two"));
    CHECK(pair.server.failure().empty());
}

TEST_CASE("h2: a reset of the wrong size ends the connection", "[h2]") {
    using namespace std::string_literals;
    h2_pair pair;
    pair.run();
    pair.server.receive("\0\0\x01\x03\0\0\0\0\x09x"s, pair.now, pair.asked);
    pair.run();
    CHECK(pair.server.failure() == "FRAME_SIZE_ERROR");
}

// ---- bounds ----

TEST_CASE("h2: a client may send 1 MiB ahead of the replica", "[h2]") {
    h2_pair pair;
    const bytes request(10'000, 'x');
    for (int count = 0; count < 200; ++count) {
        pair.client.call(put, as_message(request));
    }
    pair.run();
    CHECK(pair.asked.calls.size() == 104);
    for (const etcd::started_call& each : std::exchange(pair.asked.calls, {})) {
        pair.server.on_begun(each.stream);
    }
    pair.run();
    CHECK(pair.asked.calls.size() == 96);
}

TEST_CASE("h2: requests of the largest size arrive side by side", "[h2]") {
    h2_pair pair;
    const bytes request(std::size_t{2} << 20U, 'x');
    for (int count = 0; count < 5; ++count) {
        pair.client.call(put, as_message(request));
    }
    for (int count = 0; count < 5; ++count) {
        pair.run();
        for (const etcd::started_call& each : pair.asked.calls) {
            pair.server.on_begun(each.stream);
        }
    }
    REQUIRE(pair.asked.calls.size() == 5);
    CHECK(pair.asked.calls.back().request == request);
}

TEST_CASE("h2: requests beyond the bound of a connection are refused until there is room", "[h2]") {
    h2_pair pair{{.input_size_max = 4'096, .web = {}}};
    std::vector<std::uint32_t> streams;
    streams.reserve(5);
    for (int count = 0; count < 5; ++count) {
        streams.push_back(pair.client.call(watch, {}, {}, false));
    }
    pair.run();
    CHECK(pair.asked.calls.size() == 4);
    CHECK(pair.client.answer_to(streams.back()).code == NGHTTP2_REFUSED_STREAM);

    pair.client.reset(streams.front());
    pair.run();
    pair.client.call(watch, {}, {}, false);
    pair.run();
    CHECK(pair.asked.calls.size() == 5);
}

TEST_CASE("h2: a request that grows beyond the bound is answered with an error", "[h2]") {
    h2_pair pair{{.input_size_max = 4'096, .web = {}}};
    CHECK(
        status_of_call(pair, put, as_message(bytes(4'000, 'x'))) ==
        "8 etcdserver: too many requests"
    );
    CHECK(pair.server.input_size() == 0);
}

TEST_CASE("h2: no call begins while too many answers wait for the client", "[h2]") {
    h2_pair pair{{.output_size_max = 1'000, .web = {}}, 0};
    const std::uint32_t first = pair.client.call(put, as_message("a"));
    pair.run();
    pair.answer(first, bytes(2'000, 'x'));
    const std::uint32_t second = pair.client.call(put, as_message("b"));
    pair.run();
    CHECK(pair.asked.calls.size() == 1);

    pair.client.open_window(first, 10'000);
    pair.run();
    CHECK(pair.client.answer_to(first).is_closed);
    REQUIRE(pair.asked.calls.size() == 2);
    CHECK(pair.asked.calls.back().stream == second);
}

TEST_CASE("h2: an answer that is not read holds up no other", "[h2]") {
    h2_pair pair{{}, 100};
    const std::uint32_t unread = pair.client.call(put, as_message("a"));
    const std::uint32_t read = pair.client.call(put, as_message("b"));
    pair.run();
    pair.answer(unread, bytes(1'000'000, 'x'));
    pair.answer(read, "done");
    CHECK(pair.client.answer_to(unread).body.size() == 100);
    CHECK(pair.client.answer_to(read).is_closed);
}

TEST_CASE("h2: a small answer overtakes a large one", "[h2]") {
    h2_pair pair;
    const std::uint32_t large = pair.client.call(put, as_message("a"));
    const std::uint32_t small = pair.client.call(put, as_message("b"));
    pair.run();
    pair.server.deliver({{1, large}, bytes(1'000'000, 'x'), nullptr, kv::error::none}, pair.asked);
    pair.server.deliver({{1, small}, "done", nullptr, kv::error::none}, pair.asked);
    bytes first;
    pair.server.take_output(first, 100'000);
    pair.client.receive(first);
    CHECK(pair.client.answer_to(small).is_closed);
    pair.run();
    CHECK(pair.client.answer_to(large).body == as_message(bytes(1'000'000, 'x')));
}

TEST_CASE("h2: output comes in pieces of about the size that is asked for", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(put, as_message("a"));
    pair.run();
    pair.server.deliver({{1, stream}, bytes(1'000'000, 'x'), nullptr, kv::error::none}, pair.asked);
    int count = 0;
    for (bytes piece(1, '\0'); !piece.empty(); ++count) {
        piece.clear();
        pair.server.take_output(piece, 100'000);
        CHECK(piece.size() < 120'000);
        pair.client.receive(piece);
    }
    CHECK(count > 9);
    CHECK(pair.client.answer_to(stream).body == as_message(bytes(1'000'000, 'x')));
}

TEST_CASE("h2: a client may ping every 5 s and not more often", "[h2]") {
    h2_pair pair;
    for (int count = 0; count < 10; ++count) {
        pair.client.ping();
        pair.run();
        pair.now += 5s;
    }
    CHECK_FALSE(pair.server.is_over());
    for (int count = 0; count < 4; ++count) {
        pair.client.ping();
        pair.run();
    }
    CHECK(pair.server.is_over());
    CHECK(pair.client.goaway() == "too_many_pings");
    CHECK(pair.server.failure() == "too many pings");
}

TEST_CASE("h2: a client that floods with pings and reads nothing is cut off", "[h2]") {
    h2_pair pair;
    pair.run();
    for (int count = 0; count < 20'000 && !pair.server.is_over(); ++count) {
        pair.client.ping();
        pair.server.receive(pair.client.take_output(), pair.now, pair.asked);
    }
    CHECK(pair.server.is_over());
    CHECK_FALSE(pair.server.failure().empty());
}

TEST_CASE("h2: input that is not HTTP/2 ends the connection with a reason", "[h2]") {
    h2_pair pair;
    pair.server.receive("PRI * HTTP/3.0\r\n\r\nSM\r\n\r\n", pair.now, pair.asked);
    CHECK(pair.server.is_over());
    CHECK_FALSE(pair.server.failure().empty());
}

// ---- every step ----

TEST_CASE("h2: a connection may be cut anywhere and byte by byte", "[h2]") {
    bytes all;
    {
        h2_client client;
        client.call(put, as_message("a"));
        const std::uint32_t stream = client.call(watch, as_message("b"), {}, false);
        all = client.take_output();
        client.reset(stream);
        all += client.take_output();
    }
    for (std::size_t end = 0; end <= all.size(); ++end) {
        CAPTURE(end);
        h2_pair pair;
        for (std::size_t at = 0; at < end; ++at) {
            pair.server.receive(bytes_view{all}.substr(at, 1), pair.now, pair.asked);
        }
        pair.server.on_closed(pair.asked);
        // Each call that has begun is gone, once.
        CHECK(pair.asked.gone.size() == pair.asked.calls.size());
        CHECK(pair.server.input_size() == 0);
        CHECK(pair.server.failure().empty());
    }
}

TEST_CASE("h2: the replica gets requests and messages without groups", "[h2]") {
    h2_pair pair;
    pair.client.call(put, as_message("\x7b\x7c\x0a\x01k"));
    pair.run();
    pair.client.call(keep_alive, as_message("\x08\x07\x7b\x7c"), {}, false);
    pair.run();
    CHECK(pair.asked.calls.at(0).request == "\x0a\x01k");
    CHECK(pair.asked.messages.at(0).content == "\x08\x07");
}

TEST_CASE("h2: a redirected client is asked to reconnect and keeps its streams", "[h2]") {
    h2_pair pair;
    const std::uint32_t stream = pair.client.call(watch, {}, {}, false);
    for (const bool is_old : {false, true}) {
        const std::uint32_t call = pair.client.call(put, as_message("a"));
        pair.run();
        pair.answer(call, {}, kv::error::try_another_member);
        CHECK(status_of(pair.client.answer_to(call)) == "14 there is no connection available");
        CHECK(pair.client.is_told_to_leave() == is_old);
        pair.now += std::chrono::seconds{5};
    }
    CHECK_FALSE(pair.client.answer_to(stream).is_closed);
    CHECK_FALSE(pair.server.is_over());
}
