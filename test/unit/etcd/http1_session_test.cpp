#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/etcd/http1_session.hpp"

#include <catch2/catch.hpp>

#include <chrono>

namespace conclave::etcd {

namespace {

using namespace std::chrono_literals;

/// A connection whose replica is played by the test.
class web_connection {
public:
    void send(bytes_view text) { session.receive(text, now, asked); }

    /// Ends the newest call.
    void answer(kv::error how = kv::error::none) {
        session.deliver({{1, asked.calls.back().stream}, {}, nullptr, how}, asked);
    }

    [[nodiscard]] bytes output(std::size_t size_max = 1'000'000) {
        bytes out;
        session.take_output(out, size_max);
        return out;
    }

    web_settings settings{.version = "3.7.4", .cors_origins = {"*"}};
    http1_session session{settings};
    session_requests asked;
    http1_session::time_point now{1h};
};

bytes post_request(bytes_view path, bytes_view body, bytes_view more = "") {
    return fmt::format(
        "POST {} HTTP/1.1\r\nHost: x\r\n{}Content-Length: {}\r\n\r\n{}",
        path,
        more,
        body.size(),
        body
    );
}

const bytes cors_lines = "Access-Control-Allow-Headers: accept, content-type, authorization\r\n"
                         "Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE\r\n"
                         "Access-Control-Allow-Origin: *\r\n";
const bytes get_version = "GET /version HTTP/1.1\r\nHost: x\r\n\r\n";
const bytes version_response = "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
                               "Server: Conclave\r\n" +
                               cors_lines +
                               "Content-Length: 62\r\n\r\n"
                               R"({"etcdserver":"3.7.4","etcdcluster":"3.7.0","storage":"3.7.0"})";

std::size_t count_of(bytes_view needle, bytes_view in) {
    std::size_t count = 0;
    for (std::size_t at = in.find(needle); at != bytes_view::npos; at = in.find(needle, at + 1)) {
        ++count;
    }
    return count;
}

} // namespace

TEST_CASE("http1_session: OPTIONS gets 200 on every path", "[etcd][http1]") {
    for (const char* const path : {"/", "*", "/health", "/v3/kv/range"}) {
        web_connection client;
        client.send(fmt::format("OPTIONS {} HTTP/1.1\r\nHost: x\r\n\r\n", path));
        CHECK(
            client.output() ==
            "HTTP/1.1 200 OK\r\nServer: Conclave\r\n" + cors_lines + "Content-Length: 0\r\n\r\n"
        );
        CHECK(client.asked.calls.empty());
    }
}

TEST_CASE("http1_session: only the listed origins get the fields of CORS", "[etcd][http1]") {
    web_connection client;
    client.settings.cors_origins = {"https://a.example", "https://b.example"};
    const auto response_to = [&](bytes_view origin_line) {
        client.send(post_request("/v3/kv/put", "{}", origin_line));
        client.answer();
        return client.output();
    };
    CHECK_THAT(
        response_to("Origin: https://b.example\r\n"),
        Catch::Contains("Access-Control-Allow-Origin: https://b.example\r\n")
    );
    CHECK_THAT(response_to("Origin: https://c.example\r\n"), !Catch::Contains("Access-Control"));
    CHECK_THAT(response_to(""), !Catch::Contains("Access-Control"));
}

TEST_CASE("http1_session: the request line may have a whole URL", "[etcd][http1]") {
    const auto response_to = [](bytes_view target) {
        web_connection client;
        client.send(fmt::format("GET {} HTTP/1.1\r\nHost: x\r\n\r\n", target));
        return client.output();
    };
    CHECK(response_to("http://x:2379/version?a=b") == version_response);
    CHECK(response_to("/version?from=http://x/y") == version_response);
    CHECK(response_to("http://x").starts_with("HTTP/1.1 404 "));
    CHECK(response_to("http://x?/version").starts_with("HTTP/1.1 404 "));
}

TEST_CASE("http1_session: requests may arrive in pieces of any size", "[etcd][http1]") {
    for (std::size_t size = 1; size <= get_version.size(); ++size) {
        web_connection client;
        for (std::size_t at = 0; at < get_version.size(); at += size) {
            CHECK(client.output().empty());
            client.send(bytes_view{get_version}.substr(at, size));
        }
        CHECK(client.output() == version_response);
        CHECK_FALSE(client.session.is_over());
        CHECK_FALSE(client.session.has_deadline());
        CHECK_FALSE(client.session.awaits_rest_of_request());
    }
}

TEST_CASE("http1_session: a body may come in chunks", "[etcd][http1]") {
    web_connection client;
    client.send(
        "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n{\"key"
    );
    client.send("\r\n8\r\n\":\"Zm9v\"\r\n1\r\n}\r\n0\r\n\r\n");
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(kv::decode<kv::range_request>(client.asked.calls.front().request)->key == "foo");
    client.answer();
    CHECK(client.output().ends_with("Content-Length: 2\r\n\r\n{}"));
}

TEST_CASE("http1_session: requests sent ahead are answered in order", "[etcd][http1]") {
    web_connection client;
    client.send(
        post_request("/v3/kv/range", "{}") + post_request("/v3/kv/put", "{}") + get_version
    );
    REQUIRE(client.asked.calls.size() == 1);
    CHECK(client.output().empty());
    client.answer();
    REQUIRE(client.asked.calls.size() == 2);
    CHECK(client.asked.calls[0].stream != client.asked.calls[1].stream);
    CHECK(count_of("HTTP/1.1 200", client.output()) == 1);
    client.answer(kv::error::empty_key);
    const bytes rest = client.output();
    CHECK(rest.starts_with("HTTP/1.1 400 Bad Request\r\n"));
    CHECK(rest.ends_with(version_response));
}

TEST_CASE("http1_session: a client that sends too much ahead has to wait", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/kv/range", "{}"));
    for (int count = 0; client.session.wants_input(); ++count) {
        REQUIRE(count < 2'000);
        client.send(get_version);
    }
    client.answer();
    CHECK(client.session.wants_input());
    CHECK(count_of(version_response, client.output()) > 1'000);
}

TEST_CASE("http1_session: unread responses hold back further requests", "[etcd][http1]") {
    web_connection client;
    const bytes value(900'000, 'v');
    kv::range_response large;
    large.kvs.push_back({"k", 1, 1, 1, value, 0});
    client.send(post_request("/v3/kv/range", "{}") + get_version);
    client.session.deliver(
        {{1, client.asked.calls.back().stream}, encode(large), nullptr, kv::error::none},
        client.asked
    );
    CHECK_FALSE(client.session.wants_input());
    const bytes all = client.output(10'000'000);
    CHECK(count_of("HTTP/1.1 200", all) == 1);
    CHECK(client.session.has_deadline());
    client.session.on_time(client.now, client.asked);
    CHECK(client.output() == version_response);
    CHECK(client.session.wants_input());
    CHECK_FALSE(client.session.has_deadline());
}

TEST_CASE("http1_session: output comes in parts of the wanted size", "[etcd][http1]") {
    web_connection client;
    client.send(get_version);
    bytes all;
    for (bytes part = client.output(7); !part.empty(); part = client.output(7)) {
        CHECK(part.size() <= 7);
        all += part;
    }
    CHECK(all == version_response);
}

TEST_CASE("http1_session: a stream is sent in chunks until its end", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/watch", R"({"create_request":{}})"));
    REQUIRE(client.asked.messages.size() == 1);
    const kv::call_id call{1, client.asked.calls.back().stream};
    kv::watch_response created;
    created.created = true;
    client.session.deliver({call, encode(created), nullptr, std::nullopt}, client.asked);
    CHECK(client.output().ends_with(
        "Transfer-Encoding: chunked\r\n\r\n1c\r\n{\"result\":{\"created\":true}}\n\r\n"
    ));
    std::vector<std::pair<std::uint32_t, std::size_t>> sent;
    client.session.take_sent(sent);
    CHECK(sent == std::vector{std::pair{call.stream, encode(created).size()}});
    CHECK_FALSE(client.session.has_deadline());
    CHECK_FALSE(client.session.awaits_rest_of_request());

    client.answer();
    CHECK(client.output() == "0\r\n\r\n");
    client.send(get_version);
    CHECK(client.output() == version_response);
}

TEST_CASE("http1_session: HTTP/1.0 gets a stream until the connection closes", "[etcd][http1]") {
    web_connection client;
    client.send("POST /v3/lease/keepalive HTTP/1.0\r\nContent-Length: 8\r\n\r\n{\"ID\":1}");
    client.session.deliver(
        {{1, client.asked.calls.back().stream}, "\x10\x01", nullptr, std::nullopt}, client.asked
    );
    const bytes response = client.output();
    CHECK(response.ends_with("Connection: close\r\n\r\n{\"result\":{\"ID\":\"1\"}}\n"));
    CHECK(response.find("Transfer-Encoding") == bytes::npos);
    CHECK(client.session.is_over());
}

TEST_CASE("http1_session: a client may ask for the end of the connection", "[etcd][http1]") {
    web_connection client;
    client.send("GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n" + get_version);
    CHECK_FALSE(client.session.is_over());
    CHECK(count_of("Connection: close", client.output()) == 1);
    CHECK(client.session.is_over());
    CHECK(client.output().empty());
}

TEST_CASE(
    "http1_session: a client that waits before its body is told to continue", "[etcd][http1]"
) {
    web_connection client;
    const bytes expects = "Expect: 100-continue\r\n";
    const bytes request = post_request("/v3/kv/range", "{}", expects);
    client.send(bytes_view{request}.substr(0, request.size() - 2));
    CHECK(client.output() == "HTTP/1.1 100 Continue\r\n\r\n");
    CHECK(client.session.awaits_rest_of_request());
    client.send("{}");
    client.answer();
    CHECK(client.output().starts_with("HTTP/1.1 200 OK\r\n"));

    client.send(
        "POST /nope HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n"
    );
    CHECK(client.output().starts_with("HTTP/1.1 404 Not Found\r\n"));
    CHECK(client.session.is_over());
}

TEST_CASE("http1_session: a body that is not needed is skipped", "[etcd][http1]") {
    web_connection client;
    client.send("POST /nope HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n");
    CHECK(client.output().starts_with("HTTP/1.1 404 Not Found\r\n"));
    for (int count = 0; count < 10; ++count) {
        CHECK(client.session.awaits_rest_of_request());
        CHECK(client.session.wants_input());
        client.send(bytes(100'000, 'x'));
    }
    client.send(get_version);
    CHECK(client.output() == version_response);
}

TEST_CASE("http1_session: a response to HEAD has no body", "[etcd][http1]") {
    web_connection client;
    client.send("HEAD /version HTTP/1.1\r\nHost: x\r\n\r\n" + get_version);
    const bytes response = client.output();
    CHECK(response.starts_with("HTTP/1.1 405 Method Not Allowed\r\n"));
    CHECK(response.find("Content-Length: 19\r\n\r\nHTTP/1.1 200 OK") != bytes::npos);
}

TEST_CASE("http1_session: a malformed request ends the connection", "[etcd][http1]") {
    const auto response_to = [](bytes_view text) {
        web_connection client;
        client.send(text);
        const bytes response = client.output();
        CHECK(client.session.is_over());
        CHECK(client.asked.calls.empty());
        return response.substr(0, response.find('\r'));
    };
    CHECK(response_to("GARBAGE\r\n\r\n") == "HTTP/1.1 400 Bad Request");
    CHECK(response_to("GET /version HTTP/1.1\r\n\r\n") == "HTTP/1.1 400 Bad Request");
    CHECK(response_to("GET /version HTTP/2.5\r\nHost: x\r\n\r\n") == "HTTP/1.1 400 Bad Request");
    CHECK(
        response_to("POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n"
                    "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n") == "HTTP/1.1 400 Bad Request"
    );
    CHECK(
        response_to("POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: gzip\r\n\r\n") ==
        "HTTP/1.1 501 Not Implemented"
    );
    CHECK(
        response_to("GET /" + bytes(http1_head_size_max, 'a') + " HTTP/1.1\r\nHost: x\r\n\r\n") ==
        "HTTP/1.1 431 Request Header Fields Too Large"
    );
    CHECK(
        response_to(
            "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n"
        ) == "HTTP/1.1 400 Bad Request"
    );
}

TEST_CASE(
    "http1_session: the limit of a head holds for one that arrives in pieces", "[etcd][http1]"
) {
    web_connection client;
    client.send("GET /version HTTP/1.1\r\nHost: x\r\na");
    const bytes piece = ": " + bytes(1019, 'x') + "\r\na";
    for (std::size_t size = 0; size < http1_head_size_max; size += piece.size()) {
        REQUIRE(client.output().empty());
        client.send(piece);
    }
    CHECK(client.output().starts_with("HTTP/1.1 431 "));
}

TEST_CASE("http1_session: an endless chunk line or trailer ends the connection", "[etcd][http1]") {
    const bytes beginning = GENERATE("1;", "0\r\nX: ");
    web_connection client;
    client.send("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    client.send(beginning + bytes(70'000, 'a'));
    CHECK(client.output().starts_with("HTTP/1.1 431 "));
    CHECK(client.session.is_over());
}

TEST_CASE("http1_session: a bad chunk after the answer gets no second one", "[etcd][http1]") {
    web_connection client;
    client.send("GET /version HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
    REQUIRE(client.output().starts_with("HTTP/1.1 200 "));
    client.send("x\r\n");
    CHECK(client.output().empty());
    CHECK(client.session.is_over());
}

TEST_CASE("http1_session: an empty line between two requests is ignored", "[etcd][http1]") {
    web_connection client;
    client.send(get_version + "\r\n");
    const bytes first = client.output();
    CHECK_FALSE(client.session.awaits_rest_of_request());
    client.send(get_version);
    CHECK(client.output() == first);
}

TEST_CASE("http1_session: a trailer is no header field", "[etcd][http1]") {
    web_connection client;
    client.send("GET /version HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
                "0\r\nHost: a second one\r\n\r\n");
    CHECK(client.output().starts_with("HTTP/1.1 200 "));
}

TEST_CASE("http1_session: a call ends when its time is over", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/kv/range", "{}"));
    CHECK(client.session.has_deadline());
    client.session.on_time(client.now + call_timeout - 1ms, client.asked);
    CHECK(client.output().empty());
    client.session.on_time(client.now + call_timeout, client.asked);
    CHECK(client.output().starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
    CHECK(client.asked.gone.size() == 1);
    client.answer(); // too late
    CHECK(client.output().empty());
}

TEST_CASE(
    "http1_session: the time limit of a delayed call begins at its release", "[etcd][http1]"
) {
    web_connection client;
    client.send(post_request("/v3/kv/range", "{}"));
    const kv::call_id call{1, client.asked.calls.back().stream};
    client.session.deliver({call, {}, nullptr, std::nullopt, kv::delay_news::begins}, client.asked);
    client.session.on_time(client.now + 1min, client.asked);
    client.session.note_time(client.now + 2min);
    client.session.deliver({call, {}, nullptr, std::nullopt, kv::delay_news::ends}, client.asked);
    client.session.on_time(client.now + 2min + call_timeout - 1ms, client.asked);
    CHECK(client.output().empty());
    client.session.on_time(client.now + 2min + call_timeout, client.asked);
    CHECK(client.output().starts_with("HTTP/1.1 503"));
}

TEST_CASE("http1_session: a read that is under way has no time limit", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/kv/range", "{}"));
    const kv::call_id call{1, client.asked.calls.back().stream};
    client.session.deliver(
        {call, {}, nullptr, std::nullopt, kv::delay_news::under_way}, client.asked
    );
    client.session.on_time(client.now + 1h, client.asked);
    CHECK(client.session.has_deadline()); // a client that has closed its side gets the answer
    client.answer();
    CHECK(client.output().starts_with("HTTP/1.1 200"));
    CHECK_FALSE(client.session.has_deadline());
}

TEST_CASE(
    "http1_session: a call that is under way ends at its client's deadline", "[etcd][http1]"
) {
    const bool is_request_complete = GENERATE(true, false);
    const bytes last_chunk = "0\r\n\r\n";
    web_connection client;
    client.send(
        "POST /v3/maintenance/defragment HTTP/1.1\r\nHost: x\r\nGrpc-Timeout: 30S\r\n"
        "Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n" +
        (is_request_complete ? last_chunk : "")
    );
    const kv::call_id call{1, client.asked.calls.at(0).stream};
    client.session.deliver(
        {call, {}, nullptr, std::nullopt, kv::delay_news::under_way}, client.asked
    );
    client.send(is_request_complete ? "" : last_chunk);
    client.session.on_time(client.now + 30s - 1ms, client.asked);
    CHECK(client.output().empty());
    client.session.on_time(client.now + 30s, client.asked);
    CHECK(client.output().starts_with("HTTP/1.1 504"));
}

TEST_CASE("http1_session: a closed connection gives up its call", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/watch", "{}"));
    client.session.on_closed(client.asked);
    CHECK(client.asked.gone == std::vector{client.asked.calls.back().stream});
}

TEST_CASE("http1_session: the page of metrics is sent when it arrives", "[etcd][http1]") {
    web_connection client;
    client.send("GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" + get_version);
    REQUIRE(client.asked.metrics.size() == 1);
    client.session.deliver_metrics(
        client.asked.metrics.front(), std::make_shared<const bytes>("a 1\n")
    );
    CHECK(client.output().ends_with("Content-Length: 4\r\n\r\na 1\n"));
    CHECK(client.session.has_deadline());
    client.session.on_time(client.now, client.asked);
    CHECK(client.output() == version_response);
}

TEST_CASE("http1_session: a stop ends idle connections and streams at once", "[etcd][http1]") {
    web_connection idle;
    idle.session.stop();
    CHECK(idle.session.is_over());

    web_connection used;
    used.send(get_version);
    CHECK(used.output() == version_response);
    used.session.stop();
    CHECK(used.session.is_over());

    web_connection monitoring;
    monitoring.send("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n");
    monitoring.session.deliver_metrics(
        monitoring.asked.metrics.front(), std::make_shared<const bytes>("page")
    );
    CHECK(monitoring.output().ends_with("page"));
    monitoring.session.stop();
    CHECK(monitoring.session.is_over());

    web_connection watching;
    watching.send(post_request("/v3/watch", "{}"));
    watching.session.stop();
    CHECK_FALSE(watching.session.is_over());
    CHECK(watching.session.has_deadline());
    watching.session.on_time(watching.now, watching.asked);
    CHECK(watching.output().starts_with("HTTP/1.1 503 Service Unavailable\r\n"));
    CHECK(watching.session.is_over());
    CHECK_FALSE(watching.session.has_deadline());
}

TEST_CASE("http1_session: a stop lets a call finish", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/kv/put", "{}") + get_version);
    client.session.stop();
    client.session.on_time(client.now, client.asked);
    CHECK_FALSE(client.session.is_over());
    client.answer();
    CHECK(count_of("HTTP/1.1 200", client.output()) == 1);
    CHECK(client.session.is_over());
}

TEST_CASE("http1_session: unfinished requests and unsent responses are counted", "[etcd][http1]") {
    web_connection uploader;
    uploader.send(post_request("/v3/kv/put", "\"" + bytes(100'000, 'A')).substr(0, 50'000));
    CHECK(uploader.session.input_size() > 49'000);
    CHECK_FALSE(uploader.session.is_busy());

    web_connection reader;
    reader.send(get_version);
    CHECK(reader.session.answer_size() == version_response.size());
    CHECK(reader.output() == version_response);
    CHECK(reader.session.answer_size() == 0);
}

TEST_CASE("http1_session: unanswered renewals stop the input", "[etcd][http1]") {
    web_connection client;
    client.send("POST /v3/lease/keepalive HTTP/1.1\r\nHost: x\r\nContent-Length: 99999999\r\n\r\n");
    for (std::size_t count = 0; count < unanswered_count_max; ++count) {
        REQUIRE(client.session.wants_input());
        client.send("{}");
    }
    CHECK_FALSE(client.session.wants_input());
    client.session.deliver({{1, 1}, "\x10\x01", nullptr, std::nullopt}, client.asked);
    CHECK(client.session.wants_input());
}

TEST_CASE("http1: a request that was sent ahead resumes after a large answer", "[etcd][http1]") {
    web_connection client;
    client.send(post_request("/v3/kv/range", "{}") + get_version);
    kv::range_response listed;
    listed.kvs.assign(30'000, {"foo", 2, 4, 3, "bar", 0});
    client.session.deliver(
        {{1, client.asked.calls.back().stream}, kv::encode(listed), nullptr, kv::error::none},
        client.asked
    );

    // Only a whole write makes the connection give others their turn.
    for (bytes part; !(part = client.output(write_size_max)).ends_with("\r\n0\r\n\r\n");) {
        REQUIRE(part.size() >= write_size_max);
        REQUIRE_FALSE(client.session.can_resume());
    }

    CHECK(client.session.can_resume());
    client.session.on_time(client.now, client.asked);
    CHECK(client.output() == version_response);
    CHECK_FALSE(client.session.can_resume());
}

} // namespace conclave::etcd
