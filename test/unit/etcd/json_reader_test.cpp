#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/ports/etcd/json_reader.hpp"

#include <catch2/catch.hpp>

namespace conclave::etcd {

namespace {

/// The message that the JSON stands for, in protobuf.
template <class Message>
bytes read(bytes_view json) {
    const auto encoded = encode_json<Message>(json);
    return encoded ? *encoded : "error: " + encoded.error();
}

kv::range_request range_of(bytes_view key) {
    kv::range_request request;
    request.key = key;
    return request;
}

} // namespace

TEST_CASE("json_reader: both spellings of a field are accepted", "[etcd][json]") {
    kv::range_request expected = range_of("foo");
    expected.range_end = "fop";
    CHECK(read<kv::range_request>(R"({"key":"Zm9v","range_end":"Zm9w"})") == encode(expected));
    CHECK(read<kv::range_request>(R"({"key":"Zm9v","rangeEnd":"Zm9w"})") == encode(expected));
}

TEST_CASE("json_reader: integers are numbers or strings of digits", "[etcd][json]") {
    const bytes expected = encode(kv::lease_grant_request{-1, 9'007'199'254'740'993});
    CHECK(read<kv::lease_grant_request>(R"({"TTL":-1,"ID":9007199254740993})") == expected);
    CHECK(read<kv::lease_grant_request>(R"({"TTL":"-1","ID":"9007199254740993"})") == expected);
}

TEST_CASE("json_reader: base64 may be of the URL alphabet and without padding", "[etcd][json]") {
    const bytes expected = encode(range_of("\xfb\xff\xfe!"));
    CHECK(read<kv::range_request>(R"({"key":"+//+IQ=="})") == expected);
    CHECK(read<kv::range_request>(R"({"key":"-__-IQ"})") == expected);
    CHECK(read<kv::range_request>(R"({"key":""})").empty());
}

TEST_CASE("json_reader: enumerators are names or numbers", "[etcd][json]") {
    kv::range_request expected;
    expected.sort_order = kv::sort_order::descend;
    expected.sort_target = kv::sort_target::mod;
    CHECK(
        read<kv::range_request>(R"({"sort_order":"DESCEND","sort_target":3})") == encode(expected)
    );
    expected = {};
    expected.sort_target = static_cast<kv::sort_target>(77); // the replica refuses it
    CHECK(read<kv::range_request>(R"({"sort_target":77})") == encode(expected));
}

TEST_CASE("json_reader: messages nest and fill oneofs", "[etcd][json]") {
    kv::put_request put;
    put.key = "a";
    kv::txn_request inner;
    inner.success.push_back({put});
    kv::txn_request expected;
    expected.compare.emplace_back().target = kv::compare_target::value;
    expected.success.push_back({range_of("b")});
    expected.failure.push_back({inner});
    CHECK(read<kv::txn_request>(R"({
            "compare": [{"target": "VALUE"}],
            "success": [{"request_range": {"key": "Yg=="}}],
            "failure": [{"requestTxn": {"success": [{"requestPut": {"key": "YQ=="}}]}}]
        })") == encode(expected));
    CHECK(
        read<kv::watch_request>(R"({"progress_request":{}})") ==
        encode(kv::watch_request{kv::watch_progress_request{}})
    );
}

TEST_CASE("json_reader: null and unknown fields are ignored", "[etcd][json]") {
    CHECK(read<kv::range_request>(R"({"key":null,"limit":null,"x":{"y":[1]}})").empty());
    CHECK(read<kv::watch_request>(R"({"create_request":null})").empty());
    CHECK(read<kv::range_request>("null").empty());
}

TEST_CASE("json_reader: an error names the field and what it may be", "[etcd][json]") {
    const auto error = read<kv::range_request>;
    CHECK(error(R"({"limit":1.5})") == "error: the field \"limit\" must be an integer of 64 bits");
    CHECK(error(R"({"limit":99999999999999999999})").starts_with("error: the field \"limit\""));
    CHECK(error(R"({"limit":"x"})").starts_with("error: the field \"limit\""));
    CHECK(error(R"({"key":"Zm9v!"})") == "error: the field \"key\" must be in base64");
    CHECK(error(R"({"key":5})") == "error: the field \"key\" must be a string in base64");
    CHECK(
        error(R"({"keys_only":"true"})") == "error: the field \"keys_only\" must be true or false"
    );
    CHECK(
        error(R"({"sort_order":"UP"})") ==
        "error: the field \"sort_order\" must be one of NONE, ASCEND, DESCEND"
    );
    CHECK(error("[]") == "error: the request must be a JSON object");
    CHECK(
        read<kv::txn_request>(R"({"success":{}})") ==
        "error: the field \"success\" must be an array"
    );
    CHECK(
        read<kv::txn_request>(R"({"success":[{"request_put":1}]})") ==
        "error: the field \"request_put\" must be a JSON object"
    );
}

TEST_CASE("json_reader: a syntax error gives its place", "[etcd][json]") {
    CHECK(read<kv::range_request>("x") == "error: the request is not valid JSON at byte 1");
    CHECK(read<kv::range_request>(R"({"key")") == "error: the request is not valid JSON at byte 7");
    CHECK(read<kv::range_request>("{\"\xff\":1}").starts_with("error: the request is not valid"));
}

TEST_CASE("json_reader: only white space may follow the request", "[etcd][json]") {
    CHECK(read<kv::range_request>("{} \r\n") == read<kv::range_request>("{}"));
    CHECK(read<kv::range_request>("{} x") == "error: the request is not valid JSON at byte 4");
    CHECK(read<kv::range_request>("") == "error: the request is not valid JSON at byte 1");
}

TEST_CASE("json_reader: escapes and a byte-order mark change nothing", "[etcd][json]") {
    const auto with_value = [](bytes_view start, bytes_view group) {
        bytes json{start};
        for (int count = 0; count < 5000; ++count) { // more than the parser unescapes at once
            json += group;
        }
        return read<kv::put_request>(json + "\"}");
    };
    const bytes plain = with_value(R"({"key":"YQ==","value":")", "ab/d");
    REQUIRE(plain.size() > 15'000);
    CHECK(with_value(R"({"\u006bey":"YQ\u003d=","value":")", R"(ab\/d)") == plain);
    CHECK(with_value("\xef\xbb\xbf{\"key\":\"YQ==\",\"value\":\"", "ab_d") == plain);
}

TEST_CASE("json_reader: base64 may be wrapped into lines", "[etcd][json]") {
    const bytes plain = read<kv::range_request>(R"({"key":"YWJjZA=="})");
    REQUIRE(plain.ends_with("abcd"));
    CHECK(read<kv::range_request>(R"({"key":"YWJj\nZA==\n"})") == plain);
    CHECK(read<kv::range_request>(R"({"key":"YW\r\nJjZA=\r\n="})") == plain);
    CHECK(read<kv::range_request>(R"({"key":"YWJj ZA=="})").starts_with("error"));
}

TEST_CASE("json_reader: a number beyond the range of double is an error", "[etcd][json]") {
    const bytes json = GENERATE(
        as<bytes>{},
        R"({"limit": 1e999})",
        R"({"limit": -1e999})",
        R"({"unknown": [1E400]})",
        "1" + bytes(400, '0')
    );
    CHECK(read<kv::range_request>(json) == "error: the request has a number that is too large");
}

TEST_CASE("json_reader: nesting is bounded", "[etcd][json]") {
    const auto nested = [](int depth) {
        bytes json;
        for (int level = 0; level < depth; ++level) {
            json += R"({"success":[{"request_txn":)";
        }
        json += "{}";
        for (int level = 0; level < depth; ++level) {
            json += "}]}";
        }
        return json;
    };
    CHECK_FALSE(read<kv::txn_request>(nested(49)).starts_with("error"));
    CHECK(read<kv::txn_request>(nested(51)) == "error: the JSON is nested too deeply");
    CHECK(read<kv::txn_request>(bytes(1'000'000, '[')) == "error: the JSON is nested too deeply");
}

TEST_CASE("json_reader: an integer may have a fraction of zero or an exponent", "[etcd][json]") {
    const auto [written, value] = GENERATE(table<bytes, std::int64_t>(
        {{"30.0", 30},
         {"1e2", 100},
         {"1E+2", 100},
         {"-1.5e1", -15},
         {"1200e-2", 12},
         {"0.05e2", 5},
         {"-0.0", 0},
         {"0e-999", 0},
         {"9007199254740993.0", 9'007'199'254'740'993},
         {"-9.223372036854775808e18", std::numeric_limits<std::int64_t>::min()}}
    ));
    const bytes expected = kv::encode(kv::lease_grant_request{value});
    CHECK(read<kv::lease_grant_request>("{\"TTL\":" + written + "}") == expected);
    CHECK(read<kv::lease_grant_request>("{\"TTL\":\"" + written + "\"}") == expected);
}

TEST_CASE("json_reader: a number that is almost an integer of 64 bits is refused", "[etcd][json]") {
    const bytes written = GENERATE(
        as<bytes>{},
        "1e-1",
        "1.00000000000000000001",
        "1e-999",
        "9.223372036854775808e18",
        "1e300",
        R"("1e4000000000")",
        R"("1.")",
        R"("e2")",
        R"("1e")",
        R"("1e+-2")",
        R"("1.0 ")"
    );
    CHECK(
        read<kv::lease_grant_request>("{\"TTL\":" + written + "}") ==
        "error: the field \"TTL\" must be an integer of 64 bits"
    );
}

// In quadratic time, this would pass the time limit of the test program.
TEST_CASE("json_reader: a request may have a long array of objects", "[etcd][json]") {
    constexpr std::size_t count = 300'000;
    bytes json = R"({"key":"Zm9v","unknown":[{})";
    for (std::size_t index = 1; index < count; ++index) {
        json += ",{}";
    }
    CHECK(read<kv::range_request>(json + "]}") == encode(range_of("foo")));
}

} // namespace conclave::etcd
