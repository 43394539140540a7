#include "server/core/etcd/kv/messages/auth_messages.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/state/call_summary.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

TEST_CASE("call summary: a Txn without an answer has the writes of both branches", "[kv][audit]") {
    txn_request asked;
    asked.success.push_back({range_request{"read"}});
    CHECK_FALSE(summarize(method::txn, encode(asked)).is_change);
    asked.success.push_back({put_request{"a", "value"}});
    asked.failure.push_back({delete_range_request{"b"}});
    CHECK(summarize(method::txn, encode(asked)).is_change);
    const std::vector<audited_action> both{{method::put, "a"}, {method::delete_range, "b"}};
    CHECK(audited_actions(method::txn, encode(asked), std::nullopt) == both);
}

TEST_CASE("call summary: a budget gets the most writes and reads of a Txn", "[kv][budgets]") {
    txn_request txn;
    txn.success = {{range_request{"r1"}}, {range_request{"r2"}}};
    txn.failure = {{put_request{"w"}}, {range_request{"r3"}}};
    bytes found;
    for_each_operation(method::txn, encode(txn), [&](const call_summary& each, std::size_t) {
        found += (each.is_change ? " write " : " read ") + bytes{each.key};
    });
    CHECK(found == " write w read r1 read r2");
}

TEST_CASE("call summary: a truncated request is one action of any method", "[kv][audit]") {
    const bytes whole = encode(put_request{"key", "value"});
    const bytes_view truncated = bytes_view{whole}.substr(0, whole.size() - 1);
    for (const method_description& each : public_methods()) {
        CHECK(summarize(each.what, truncated).key.empty());
        CHECK(audited_actions(each.what, truncated, std::nullopt).size() == 1);
    }
}

TEST_CASE("call summary: a grant names the role and the permission", "[kv][audit]") {
    const role_grant_request asked{{"web"}, permission{permission_type::write, "/a/", "/a0"}};
    CHECK(
        audited_actions(method::role_grant, encode(asked), "").at(0).target ==
        "web WRITE /a/ to /a0"
    );
}

TEST_CASE("call summary: a long key is shortened", "[kv][audit]") {
    CHECK(key_text(bytes(1024, 'k')) == bytes(1024, 'k'));
    CHECK(key_text(bytes(1025, 'k')) == bytes(1024, 'k') + " ...");
}

TEST_CASE("call summary: a key can neither end a line nor control a terminal", "[kv][audit]") {
    CHECK(key_text("\xc2\x9b\xc2\x85\xe2\x80\xa8") == R"(\xc2\x9b\xc2\x85\xe2\x80\xa8)");
    CHECK(key_text("\xc3\xa4\xe2\x82\xac") == "\xc3\xa4\xe2\x82\xac");
}

} // namespace conclave::kv
