#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/etcd/gateway_methods.hpp"
#include "server/ports/etcd/json_writer.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

template <class Message>
bytes json_of(const Message& message) {
    bytes text;
    json_writer::write_message(text, message);
    return text;
}

const kv::response_header header{3'814'672'043'538'826'950, 14'309'012'949'225'676'957U, 4, 2};
const bytes header_text =
    R"({"cluster_id":"3814672043538826950","member_id":"14309012949225676957")"
    R"(,"revision":"4","raft_term":"2"})";

} // namespace

// The texts are those of etcd 3.4.23 for the same messages.

TEST_CASE("json_writer: 64-bit integers are strings and bytes are in base64", "[etcd][json]") {
    kv::range_response response;
    response.header = header;
    response.kvs.push_back({"foo", 2, 4, 3, "bar", 0});
    response.count = 1;
    CHECK(
        json_of(response) ==
        "{\"header\":" + header_text +
            R"(,"kvs":[{"key":"Zm9v","create_revision":"2","mod_revision":"4","version":"3",)"
            R"("value":"YmFy"}],"count":"1"})"
    );
}

TEST_CASE("json_writer: default values are left out and present messages are not", "[etcd][json]") {
    CHECK(json_of(kv::range_response{}) == "{}");
    kv::txn_response inner;
    inner.header.emplace();
    inner.succeeded = true;
    kv::txn_response response;
    response.responses.push_back({kv::put_response{}});
    response.responses.push_back({inner});
    CHECK(
        json_of(response) == R"({"responses":[{"response_put":{}},)"
                             R"({"response_txn":{"header":{},"succeeded":true}}]})"
    );
}

TEST_CASE("json_writer: enumerators are names where they have one", "[etcd][json]") {
    kv::alarm_response response;
    response.alarms.push_back({0, kv::alarm_type::no_space});
    response.alarms.push_back({0, static_cast<kv::alarm_type>(9)});
    CHECK(json_of(response) == R"({"alarms":[{"alarm":"NOSPACE"},{"alarm":9}]})");
}

TEST_CASE("json_writer: an event of type PUT has no type", "[etcd][json]") {
    kv::watch_response response;
    response.events.push_back({kv::event_type::put, kv::key_value{"foo", 7, 7, 1, "", 7}, {}});
    response.events.push_back({kv::event_type::deletion, kv::key_value{"foo", 0, 8, 0, "", 0}, {}});
    CHECK(
        json_of(response) ==
        R"({"events":[{"kv":{"key":"Zm9v","create_revision":"7","mod_revision":"7","version":"1",)"
        R"("lease":"7"}},{"type":"DELETE","kv":{"key":"Zm9v","mod_revision":"8"}}]})"
    );
}

TEST_CASE("json_writer: strings are escaped", "[etcd][json]") {
    bytes text;
    append_json_string(text, "a\"b\\c\n\x1f\xc3\xa9");
    CHECK(text == "\"a\\\"b\\\\c\\u000a\\u001f\xc3\xa9\"");
}

TEST_CASE("json_writer: the answer to the deepest Txn can be written", "[etcd][json]") {
    kv::txn_response answer;
    answer.header.emplace();
    for (int depth = 0; depth < kv::wire::depth_max; depth += 2) {
        kv::txn_response outer;
        outer.responses.push_back({std::move(answer)});
        answer = std::move(outer);
    }
    bytes text;
    auto conversion = find_gateway_method("/kv/txn")->convert_answer(
        {{}, kv::encode(answer), nullptr, std::nullopt}
    );
    CHECK(conversion.append_to(text, SIZE_MAX));
    CHECK(text == json_of(answer));
}

TEST_CASE(
    "json_conversion: the parts of a large answer are small and give its text", "[etcd][json]"
) {
    const bytes large_value(json_conversion::whole_size_max, 'v');
    kv::range_response listed;
    listed.header = header;
    listed.kvs.assign(30'000, {"foo", 2, 4, 3, "bar", -7});
    listed.kvs[5].value = large_value;
    listed.more = true;
    listed.count = 30'001;
    kv::txn_response inner;
    inner.responses = {{listed}, {kv::put_response{}}};
    kv::txn_response answer;
    answer.succeeded = true;
    answer.responses = {{listed}};
    kv::txn_response rest;
    rest.responses = {{inner}};
    kv::call_output encoded{{}, kv::encode(answer), nullptr, std::nullopt};
    answer.responses.push_back({inner});
    SECTION("in one piece") {
        encoded.message += kv::encode(rest);
    }
    SECTION("in several pieces") {
        encoded.pieces = {kv::encode(rest), bytes{}};
    }
    SECTION("with a rest that other calls share") {
        encoded.shared = std::make_shared<const bytes>(kv::encode(rest));
    }

    auto conversion = find_gateway_method("/kv/txn")->convert_answer(std::move(encoded));
    bytes text;
    std::size_t largest_size = 0;
    for (bool is_whole = false; !is_whole;) {
        const std::size_t before = text.size();
        is_whole = conversion.append_to(text, before + 1);
        largest_size = std::max(largest_size, text.size() - before);
    }

    CHECK((text == json_of(answer)));
    CHECK(largest_size < large_value.size() / 3 * 4 + 20);
    CHECK(conversion.memory_size() == 0);
}

TEST_CASE("json_writer: bytes of a name that are not UTF-8 are replaced", "[etcd][json]") {
    bytes text;
    append_json_string(text, "a\xff\xc3\"\xc3\xa4");
    CHECK(text == "\"a\xef\xbf\xbd\xef\xbf\xbd\\\"\xc3\xa4\"");
}

} // namespace conclave::etcd
