#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/normalization.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

namespace {

bytes sized_field(std::uint32_t number, const bytes& content) {
    bytes field;
    append_field(field, number, bytes_view{content});
    return field;
}

/// Fields that a PutRequest skips in Protocol Buffers.
auto skipped_fields() {
    return Catch::Generators::values<bytes>({
        "\x7b\x7c",                  // an empty group with the number 15
        "\x7b\x0a\x01z\x13\x14\x7c", // a group with what looks like a key, and another group
        "\x0b\x0c",                  // a group with the number of the key
        "\xc0\xa3\x09\x01",          // the number 19000
        "\xfa\xe1\x09\x01x",         // the number 19999
        "\x08\x01",                  // the key as a number
        "\x1a\x01x",                 // the lease as a text
        "\x19\x01\x02\x03\x04\x05\x06\x07\x08", // the lease as eight bytes
    });
}

} // namespace

TEST_CASE(
    "normalization: fields that decode refuses and protobuf skips are removed", "[kv][wire]"
) {
    const bytes skipped = GENERATE(skipped_fields());
    const bytes key = sized_field(1, "key");
    const bytes value = sized_field(2, "value");
    CHECK_FALSE(decode<put_request>(key + skipped)); // as in the members of earlier releases
    CHECK(normalized(method::put, skipped + key + skipped + value + skipped) == key + value);
}

TEST_CASE("normalization: the lengths around a removed field are corrected", "[kv][wire]") {
    const bytes skipped = GENERATE(skipped_fields());
    const bytes value(GENERATE(1U, 120U, 20'000U), 'v');
    const auto txn_of = [&value](const bytes& extra) {
        const auto putting = [&](const bytes& key) {
            return sized_field(2, sized_field(1, key) + extra + sized_field(2, value) + extra);
        };
        return sized_field(2, sized_field(4, sized_field(2, putting("a")))) +
               sized_field(3, putting("b"));
    };
    const bytes result = normalized(method::txn, txn_of(skipped));
    CHECK(examine(method::txn, result).objection == error::none);
    CHECK(encode(decode<txn_request>(result).value()) == txn_of(""));
}

TEST_CASE("normalization: every method loses a group", "[kv][wire]") {
    for (const method_description& each : public_methods()) {
        CAPTURE(each.path);
        CHECK(normalized(each.what, "\x7b\x7c").empty());
    }
}

TEST_CASE("normalization: a request that decode takes stays as it is", "[kv][wire]") {
    const bytes unknown = "\xa0\x06\x05\xa2\x06\x01x\xa5\x06wxyz";
    CHECK(normalized(method::put, sized_field(1, "k") + unknown) == sized_field(1, "k") + unknown);
    const bytes filters = sized_field(1, "\x28\x01\x2a\x02\x01\x01"); // alone, then packed
    CHECK(normalized(method::watch, filters) == filters);
    const bytes grant = encode(role_grant_request{{"r"}, permission{permission_type::write, "a"}});
    CHECK(normalized(method::role_grant, grant) == grant);
}

TEST_CASE("normalization: a malformed request stays as it is", "[kv][wire]") {
    const bytes malformed = GENERATE(
        as<bytes>{},
        "\x7b",        // a group without its end
        "\x7c",        // an end without its group
        "\x7b\x74",    // the end of another group
        "\x0f",        // no such wire type
        "\x03\x04",    // the number 0
        "\x0a\x05key", // shorter than its length
        bytes(100'000, '\x7b') + bytes(100'000, '\x7c')
    );
    const bytes request = "\x08\x01" + malformed;
    CHECK(normalized(method::put, request) == request);
}

} // namespace conclave::kv
