#include "server/core/etcd/kv/messages/answer_size.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/etcd/web_client.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

web_client post(bytes path, bytes_view body, name_values fields = {}) {
    return {"POST", std::move(path), std::move(fields), body};
}

using streams = std::vector<std::uint32_t>;

kv::watch_response event_at(std::int64_t revision) {
    kv::watch_response response;
    response.header.emplace().revision = revision;
    return response;
}

} // namespace

// ---- calls with one answer ----

TEST_CASE("gateway: a request becomes a call and its answer JSON", "[etcd][gateway]") {
    web_client client = post("/v3/kv/range", R"({"key":"Zm9v"})");
    REQUIRE(client.asked.calls.size() == 1);
    const started_call& call = client.asked.calls.front();
    CHECK(call.stream == web_client::stream);
    CHECK(call.what == kv::method::range);
    CHECK(kv::decode<kv::range_request>(call.request)->key == "foo");
    CHECK_FALSE(call.needs_leader);
    CHECK(client.response() == "none");

    kv::range_response answer;
    answer.count = 1;
    client.answer(answer);
    CHECK(client.response() == R"(200 {"count":"1"})");
    CHECK(client.exchange->response()->length == 13);
    CHECK_FALSE(client.exchange->has_calls());
}

TEST_CASE("gateway: the parts of an answer are joined", "[etcd][gateway]") {
    web_client client = post("/v3/kv/range", "");
    kv::range_response first;
    first.count = 5;
    kv::range_response rest;
    rest.more = true;
    client.exchange->deliver(
        {{1, web_client::stream},
         encode(first),
         std::make_shared<const bytes>(encode(rest)),
         kv::error::none},
        client.asked
    );
    CHECK(client.response() == R"(200 {"more":true,"count":"5"})");
}

TEST_CASE("gateway: no body means an empty message", "[etcd][gateway]") {
    for (const char* const body : {"", " \n", "{}", "null"}) {
        const web_client client = post("/v3/lease/leases", body);
        REQUIRE(client.asked.calls.size() == 1);
        CHECK(client.asked.calls.front().request.empty());
    }
}

TEST_CASE("gateway: older paths lead to the same calls", "[etcd][gateway]") {
    for (const char* const path :
         {"/v3/lease/revoke",
          "/v3/kv/lease/revoke",
          "/v3beta/lease/revoke",
          "/v3alpha/lease/revoke"}) {
        const web_client client = post(path, R"({"ID":7})");
        REQUIRE(client.asked.calls.size() == 1);
        CHECK(client.asked.calls.front().what == kv::method::lease_revoke);
    }
}

TEST_CASE("gateway: text after the first document is ignored", "[etcd][gateway]") {
    const web_client client = post("/v3/kv/range", R"({"key":"Zm9v"} x {"key":"YQ=="})");
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(kv::decode<kv::range_request>(client.asked.calls.front().request)->key == "foo");
}

TEST_CASE("gateway: an error has etcd's status and body", "[etcd][gateway]") {
    const auto response_to = [](kv::error how) {
        web_client client = post("/v3/kv/put", "{}");
        client.end_call(how);
        return client.response();
    };
    CHECK(
        response_to(kv::error::empty_key) ==
        R"(400 {"error":"etcdserver: key is not provided","message":"etcdserver: key is not provided","code":3})"
    );
    CHECK(response_to(kv::error::lease_not_found).starts_with("404 "));
    CHECK(response_to(kv::error::lease_exists).starts_with("412 "));
    CHECK(response_to(kv::error::no_space).starts_with("429 "));
    CHECK(response_to(kv::error::no_leader).starts_with("503 "));
    CHECK(response_to(kv::error::unimplemented).starts_with("501 "));
}

TEST_CASE("gateway: an unreadable request is refused without a call", "[etcd][gateway]") {
    web_client client = post("/v3/kv/range", R"({"limit":"x"})");
    CHECK(client.asked.calls.empty());
    CHECK(
        client.response() ==
        R"(400 {"error":"the field \"limit\" must be an integer of 64 bits",)"
        R"("message":"the field \"limit\" must be an integer of 64 bits","code":3})"
    );
}

TEST_CASE("gateway: unknown paths and other methods are refused", "[etcd][gateway]") {
    CHECK(post("/v3/kv/nope", "").response() == "404 Not Found\n");
    CHECK(post("/v3/kv/range/", "").response() == "404 Not Found\n");
    CHECK(post("/v3/auth/none", "").response() == "404 Not Found\n");
    CHECK(web_client{"GET", "/v3/kv/range"}.response() == "405 Method Not Allowed\n");
}

TEST_CASE("gateway: a message may have the size that gRPC allows and no more", "[etcd][gateway]") {
    const auto put = [](std::size_t size) {
        // 3 bytes for each 4 characters; the key field takes 5 bytes more.
        return post("/v3/kv/put", "{\"value\":\"" + bytes(size / 3 * 4, 'A') + "\"}");
    };
    constexpr std::size_t size_max = std::size_t{2} << 20U;
    CHECK(put(size_max - 8).asked.calls.size() == 1);
    web_client client = put(size_max + 1);
    CHECK(client.asked.calls.empty());
    CHECK(client.response().starts_with(
        R"(429 {"error":"grpc: received message larger than max (2097158 vs. 2097152)"
    ));
}

TEST_CASE("gateway: a document that never ends is refused early", "[etcd][gateway]") {
    web_client client{"POST", "/v3/kv/put"};
    std::size_t sent = 0;
    for (const bytes piece(100'000, ' '); client.exchange->response() == nullptr;) {
        client.exchange->receive(sent == 0 ? "{" : piece, client.asked);
        sent += piece.size();
        REQUIRE(sent < 4'000'000);
    }
    CHECK(client.response().starts_with("429 "));
    client.exchange->receive("more", client.asked);
    CHECK(client.exchange->held_size() == 0);
}

TEST_CASE("gateway: metadata of gRPC comes as header fields", "[etcd][gateway]") {
    const web_client client =
        post("/v3/kv/range", "{}", {{"grpc-metadata-hasleader", "true"}, {"grpc-timeout", "250m"}});
    CHECK(client.asked.calls.front().needs_leader);
    client.exchange->deadline().on_request_end({});
    CHECK(client.exchange->deadline().end() == session::time_point{std::chrono::milliseconds{250}});
    CHECK(
        post("/v3/kv/range", "{}", {{"grpc-timeout", "x"}}).response() ==
        R"(400 {"error":"invalid grpc-timeout: x","message":"invalid grpc-timeout: x","code":3})"
    );
}

TEST_CASE("gateway: a call that takes too long is given up", "[etcd][gateway]") {
    web_client client = post("/v3/kv/range", "{}");
    client.exchange->deadline().on_request_end({});
    CHECK(client.exchange->deadline().end() == session::time_point{call_timeout});
    client.exchange->on_time_over(client.asked);
    CHECK(client.asked.gone == streams{web_client::stream});
    CHECK(client.response().starts_with(R"(503 {"error":"etcdserver: request timed out")"));

    web_client impatient = post("/v3/kv/range", "{}", {{"grpc-timeout", "1S"}});
    impatient.exchange->deadline().on_request_end({});
    impatient.exchange->on_time_over(impatient.asked);
    CHECK(impatient.response().starts_with(R"(504 {"error":"context deadline exceeded")"));
}

TEST_CASE("gateway: a client that leaves gives up its call", "[etcd][gateway]") {
    web_client client = post("/v3/kv/range", "{}");
    client.exchange->abandon(client.asked);
    CHECK(client.asked.gone == streams{web_client::stream});
    client.exchange->abandon(client.asked);
    CHECK(client.asked.gone.size() == 1);
}

// ---- streams ----

TEST_CASE("gateway: each document on a stream is a message", "[etcd][gateway]") {
    web_client client{"POST", "/v3/watch"};
    client.exchange->receive(R"({"create_request":{}}{"cancel_request":{"wa)", client.asked);
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(client.asked.calls.front().what == kv::method::watch);
    CHECK(client.asked.messages.size() == 1);
    client.exchange->receive("tch_id\":1}}\n", client.asked);
    REQUIRE(client.asked.messages.size() == 2);
    CHECK(client.asked.calls.size() == 1);
    const auto cancel = kv::decode<kv::watch_request>(client.asked.messages.back().content);
    CHECK(std::get<kv::watch_cancel_request>(cancel->request).watch_id == 1);
}

TEST_CASE("gateway: each message of a watch is a line", "[etcd][gateway]") {
    web_client client = post("/v3/watch", R"({"create_request":{}})");
    CHECK(client.response() == "none");
    client.answer_on_stream(event_at(5));
    CHECK(client.response() == "200 {\"result\":{\"header\":{\"revision\":\"5\"}}}\n...");
    client.answer_on_stream(event_at(6));
    CHECK(client.response() == "200 {\"result\":{\"header\":{\"revision\":\"6\"}}}\n...");
    CHECK_FALSE(client.exchange->response()->length);
    client.exchange->deadline().on_request_end({});
    CHECK(client.exchange->deadline().end() == session::time_point::max());
}

TEST_CASE("gateway: bytes of watch messages count as sent with their text", "[etcd][gateway]") {
    web_client client = post("/v3/watch", R"({"create_request":{}})");
    client.answer_on_stream(event_at(5));
    client.answer_on_stream(event_at(6));
    client.exchange->on_body_sent(10);
    CHECK(client.exchange->take_sent() == 0);
    client.exchange->on_body_sent(client.exchange->body().size());
    CHECK(client.exchange->take_sent() == 2 * kv::encoded_size(event_at(5)));
    CHECK(client.exchange->take_sent() == 0);
}

TEST_CASE("gateway: a large answer is converted as its client reads", "[etcd][gateway]") {
    kv::watch_response large = event_at(5);
    large.events.assign(100'000, {kv::event_type::put, kv::key_value{"a", 5, 5, 1, "b", 0}, {}});
    bytes expected = "{\"result\":";
    json_writer::write_message(expected, large);
    expected += "}\n";
    expected += "{\"result\":{\"header\":{\"revision\":\"6\"}}}\n" + expected;
    web_client client = post("/v3/watch", R"({"create_request":{}})");
    web_exchange& exchange = *client.exchange;

    client.answer_on_stream(large);
    client.answer_on_stream(event_at(6));
    client.answer(large);

    const std::size_t size = 2 * kv::encoded_size(large) + kv::encoded_size(event_at(6));
    CHECK(exchange.body_memory_size() > size);
    CHECK_FALSE(exchange.wants_body());
    bytes text;
    while (!exchange.body().empty()) {
        REQUIRE(exchange.body().size() < write_size_max + 200);
        REQUIRE(exchange.take_sent() == 0);
        text += exchange.body();
        REQUIRE(exchange.is_complete() == (text.size() == expected.size()));
        exchange.on_body_sent(exchange.body().size());
    }
    CHECK((text == expected));
    CHECK(exchange.take_sent() == size);
    CHECK(exchange.body_memory_size() == 0);
}

TEST_CASE("gateway: a watch lasts until the replica ends it", "[etcd][gateway]") {
    web_client client = post("/v3/watch", R"({"create_request":{}})");
    client.answer_on_stream(event_at(5));
    CHECK(client.response().ends_with("..."));
    client.end_call(kv::error::no_leader);
    CHECK(
        client.response() ==
        R"(200 {"error":{"grpc_code":14,"http_code":503,)"
        R"("message":"etcdserver: no leader","http_status":"Service Unavailable"}})"
    );
}

TEST_CASE("gateway: a stream that fails at once has the status of its error", "[etcd][gateway]") {
    web_client client = post("/v3/lease/keepalive", R"({"ID":1})");
    client.end_call(kv::error::no_leader);
    CHECK(client.response().starts_with(R"(503 {"error":{"grpc_code":14,"http_code":503,)"));
}

TEST_CASE("gateway: keep-alives end with the last answer", "[etcd][gateway]") {
    web_client client = post("/v3/lease/keepalive", R"({"ID":7}{"ID":8})");
    CHECK(client.asked.messages.size() == 2);
    client.answer_on_stream(kv::lease_keep_alive_response{{}, 7, 100});
    CHECK(client.response() == "200 {\"result\":{\"ID\":\"7\",\"TTL\":\"100\"}}\n...");
    CHECK(client.asked.gone.empty());
    client.answer_on_stream(kv::lease_keep_alive_response{{}, 8, 0});
    CHECK(client.response() == "200 {\"result\":{\"ID\":\"8\"}}\n");
    CHECK(client.asked.gone == streams{web_client::stream});
}

TEST_CASE("gateway: no keep-alive gets an empty response", "[etcd][gateway]") {
    web_client client = post("/v3/lease/keepalive", "");
    CHECK(client.response() == "200 ");
    CHECK(client.asked.calls.empty());
}

TEST_CASE("gateway: a watch without a request waits", "[etcd][gateway]") {
    web_client client = post("/v3/watch", "");
    CHECK(client.response() == "none");
    CHECK(client.asked.calls.size() == 1);
}

TEST_CASE("gateway: an unreadable message ends the requests of a stream", "[etcd][gateway]") {
    web_client first = post("/v3/watch", "x");
    CHECK(first.response().starts_with("500 {\"error\":\"the request is not valid JSON"));
    CHECK(first.asked.calls.empty());

    web_client later = post("/v3/lease/keepalive", R"({"ID":7} x {"ID":8})");
    CHECK(later.asked.messages.size() == 1);
    later.answer_on_stream(kv::lease_keep_alive_response{{}, 7, 100});
    CHECK(later.response() == "200 {\"result\":{\"ID\":\"7\",\"TTL\":\"100\"}}\n");
}

TEST_CASE("gateway: a client that does not read may not ask for more", "[etcd][gateway]") {
    web_client client = post("/v3/watch", R"({"create_request":{}})");
    while (client.exchange->body().size() < (std::size_t{1} << 20U)) {
        CHECK(client.exchange->wants_body());
        client.answer_on_stream(event_at(std::int64_t{1} << 60U));
    }
    CHECK_FALSE(client.exchange->wants_body());
    client.exchange->on_body_sent(100);
    CHECK(client.exchange->wants_body());
}

TEST_CASE("gateway: streams end when the server stops and answers do not", "[etcd][gateway]") {
    web_client watch = post("/v3/watch", R"({"create_request":{}})");
    watch.exchange->stop(watch.asked);
    CHECK(watch.response().starts_with("503 "));
    CHECK(watch.asked.gone == streams{web_client::stream});
    web_client put = post("/v3/kv/put", "{}");
    put.exchange->stop(put.asked);
    CHECK(put.response() == "none");
}

TEST_CASE("gateway: an answer above the usual limit is refused and logged", "[etcd][gateway]") {
    const test::log_capture logged;
    web_client client{"POST", "/v3/kv/range", {}, "{}"};
    bytes answer(kv::default_answer_size_max + 1, '\0');
    client.exchange->deliver(
        {{1, web_client::stream}, std::move(answer), nullptr, kv::error::none}, client.asked
    );
    CHECK_THAT(client.response(), Catch::Contains("request is too large"));
    CHECK(test::log_capture::count("answer to an etcd client refused") == 1);
}

} // namespace conclave::etcd
