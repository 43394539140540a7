#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::kv {

namespace {

/// With the zero bytes in it.
bytes_view operator""_bytes(const char* text, std::size_t size) {
    return {text, size};
}

bytes hex(bytes_view octets) {
    bytes text;
    for (const char each : octets) {
        text += fmt::format("{:02x}", static_cast<unsigned char>(each));
    }
    return text;
}

/// Nested Txns.
bytes nested_txns(int depth) {
    bytes inner{"\xa0\x06\x05"_bytes}; // an unknown field
    for (int level = 0; level < depth; ++level) {
        bytes operation;
        append_field(operation, 4, bytes_view{inner});
        bytes outer;
        append_field(outer, 2, bytes_view{operation});
        inner = std::move(outer);
    }
    return inner;
}

} // namespace

TEST_CASE("wire: a request has the bytes that etcd's own clients send", "[kv][wire]") {
    put_request put;
    put.key = "foo";
    put.value = "bar";
    put.lease = 300;
    put.prev_kv = true;
    // printf 'key: "foo" value: "bar" lease: 300 prev_kv: true' | protoc --encode=...
    CHECK(hex(encode(put)) == "0a03666f6f120362617218ac022001");

    const bytes encoded = encode(put); // the decoded message refers to it
    const auto read = decode<put_request>(encoded);
    REQUIRE(read);
    CHECK(*read == put);
}

TEST_CASE("wire: fields with their default value take nothing", "[kv][wire]") {
    CHECK(encode(range_request{}).empty());
    const auto read = decode<range_request>("");
    REQUIRE(read);
    CHECK(*read == range_request{});
}

TEST_CASE("wire: a negative number keeps its sign", "[kv][wire]") {
    compaction_request compaction;
    compaction.revision = -2;
    CHECK(hex(encode(compaction)) == "08feffffffffffffffff01");
    CHECK(decode<compaction_request>(encode(compaction))->revision == -2);
}

TEST_CASE("wire: a message that is present is written even if it is empty", "[kv][wire]") {
    request_op operation;
    operation.request = range_request{};
    CHECK(hex(encode(operation)) == "0a00");
    const auto read = decode<request_op>(encode(operation));
    REQUIRE(read);
    CHECK(std::holds_alternative<range_request>(read->request));
}

TEST_CASE("wire: a repeated enumeration is read packed and one by one", "[kv][wire]") {
    const std::vector<watch_filter> both{watch_filter::no_put, watch_filter::no_delete};
    CHECK(decode<watch_create_request>("\x2a\x02\x00\x01"_bytes)->filters == both);
    CHECK(decode<watch_create_request>("\x28\x00\x28\x01"_bytes)->filters == both);
}

TEST_CASE("wire: unknown fields are passed over", "[kv][wire]") {
    // Field 100 as a number, a text and 8 bytes, then revision 7.
    const auto read = decode<compaction_request>(
        "\xa0\x06\x05\xa2\x06\x01x\xa1\x06\x01\x02\x03\x04\x05\x06\x07\x08\x08\x07"_bytes
    );
    REQUIRE(read);
    CHECK(read->revision == 7);
}

TEST_CASE("wire: bytes that are not a message are refused", "[kv][wire]") {
    CHECK_FALSE(decode<range_request>("\x0a\x05key"_bytes)); // shorter than its length says
    CHECK_FALSE(decode<range_request>("\x08\x01"_bytes));    // a number where a text belongs
    CHECK_FALSE(decode<range_request>("\x18\xff"_bytes));    // a number that does not end
    CHECK_FALSE(decode<range_request>("\x00\x00"_bytes));    // field 0
    CHECK_FALSE(decode<range_request>("\x0b"_bytes));        // a group
}

TEST_CASE("wire: messages nest to a bounded depth", "[kv][wire]") {
    // An operation and its Txn are two messages.
    CHECK(decode<txn_request>(nested_txns(wire::depth_max / 2)));
    CHECK_FALSE(decode<txn_request>(nested_txns(wire::depth_max / 2 + 1)));
}

} // namespace conclave::kv
