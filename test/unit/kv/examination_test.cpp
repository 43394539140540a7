#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/messages/lease_messages.hpp"

#include <catch2/catch.hpp>

#include <deque>

namespace conclave::kv {

namespace {

/// A message with that key and nothing else.
template <class Message>
Message with_key(bytes_view key) {
    Message made;
    made.key = key;
    return made;
}

request_op put(bytes_view key) {
    return {with_key<put_request>(key)};
}

request_op range(bytes_view key, bool serializable = false) {
    auto made = with_key<range_request>(key);
    made.serializable = serializable;
    return {made};
}

request_op deletion(bytes_view key, bytes_view range_end = {}) {
    return {delete_range_request{.key = key, .range_end = range_end}};
}

request_op txn(recursive_vector<request_op> success, recursive_vector<request_op> failure = {}) {
    return {txn_request{{}, std::move(success), std::move(failure)}};
}

examined_request
examine_txn(recursive_vector<request_op> success, recursive_vector<request_op> failure = {}) {
    return examine(method::txn, encode(txn_request{{}, std::move(success), std::move(failure)}));
}

error objection_to(
    recursive_vector<request_op> success, recursive_vector<request_op> failure = {}
) {
    return examine_txn(std::move(success), std::move(failure)).objection;
}

template <class Message>
error objection_of(method what, const Message& request) {
    return examine(what, encode(request)).objection;
}

constexpr bytes_view from_key_on{"\0", 1};

} // namespace

TEST_CASE("examination: a key must not be empty", "[kv][examination]") {
    CHECK(objection_of(method::range, range_request{}) == error::empty_key);
    CHECK(objection_of(method::put, put_request{}) == error::empty_key);
    CHECK(objection_of(method::delete_range, delete_range_request{}) == error::empty_key);
    CHECK(objection_to({put("a")}, {range("")}) == error::empty_key);

    txn_request compares;
    compares.compare.emplace_back();
    CHECK(objection_of(method::txn, compares) == error::empty_key);

    CHECK(objection_of(method::put, with_key<put_request>("a")) == error::none);
}

TEST_CASE(
    "examination: a put that keeps its value or lease must not have one", "[kv][examination]"
) {
    put_request both{
        .key = "a", .value = "v", .lease = 1, .ignore_value = true, .ignore_lease = true};
    CHECK(objection_of(method::put, both) == error::value_provided);
    both.value = {};
    CHECK(objection_of(method::put, both) == error::lease_provided);
    CHECK(objection_to({{both}}) == error::lease_provided);
    both.lease = 0;
    CHECK(objection_of(method::put, both) == error::none);
}

TEST_CASE("examination: an unknown sort option is refused", "[kv][examination]") {
    auto sorted = with_key<range_request>("a");
    sorted.sort_order = sort_order::descend;
    sorted.sort_target = sort_target::value;
    CHECK(objection_of(method::range, sorted) == error::none);
    sorted.sort_target = sort_target{5};
    CHECK(objection_of(method::range, sorted) == error::invalid_sort_option);
    CHECK(objection_to({{sorted}}) == error::invalid_sort_option);
    sorted.sort_target = sort_target{-1};
    CHECK(objection_of(method::range, sorted) == error::invalid_sort_option);
    sorted.sort_target = {};
    sorted.sort_order = sort_order{3};
    CHECK(objection_of(method::range, sorted) == error::invalid_sort_option);
}

TEST_CASE("examination: a Txn has at most 128 operations on a branch", "[kv][examination]") {
    const recursive_vector<request_op> most(128, range("a"));
    CHECK(objection_to(most, most) == error::none);
    CHECK(
        objection_to(recursive_vector<request_op>(129, range("a"))) == error::too_many_operations
    );
    CHECK(
        objection_to({}, recursive_vector<request_op>(129, range("a"))) ==
        error::too_many_operations
    );

    txn_request compares;
    compares.compare.assign(128, with_key<compare>("a"));
    CHECK(objection_of(method::txn, compares) == error::none);
    compares.compare.push_back(with_key<compare>("a"));
    CHECK(objection_of(method::txn, compares) == error::too_many_operations);
}

TEST_CASE(
    "examination: a nested Txn has the operations that its parent leaves", "[kv][examination]"
) {
    CHECK(objection_to({txn(recursive_vector<request_op>(127, range("a")))}) == error::none);
    CHECK(
        objection_to({txn(recursive_vector<request_op>(128, range("a")))}) ==
        error::too_many_operations
    );
    const recursive_vector<request_op> half(64, range("a"));
    CHECK(objection_to(recursive_vector<request_op>(64, txn(half))) == error::none);
    CHECK(objection_to(recursive_vector<request_op>(65, txn(half))) == error::too_many_operations);
}

TEST_CASE("examination: a Txn has at most 16384 operations on all levels", "[kv][examination]") {
    recursive_vector<request_op> inner(15, txn(recursive_vector<request_op>(31, range("a"))));
    inner.push_back(txn(recursive_vector<request_op>(30, range("a"))));
    // Each with 1 + 15 * (1 + 31) + 1 + 30 = 512 operations.
    recursive_vector<request_op> most(32, txn(std::move(inner)));
    CHECK(objection_to(most) == error::none);
    most.push_back(range("a"));
    CHECK(objection_to(most) == error::too_many_operations);
}

TEST_CASE("examination: the limit of operations can be raised", "[kv][examination]") {
    const auto objection_with = [](std::size_t count, std::size_t count_max) {
        std::deque<bytes> keys;
        txn_request asked;
        while (keys.size() < count) {
            asked.success.push_back(txn({put(keys.emplace_back(std::to_string(keys.size())))}));
        }
        return examine(method::txn, encode(asked), write_size_ceiling, count_max).objection;
    };
    CHECK(objection_with(19'999, 20'000) == error::none);
    CHECK(objection_with(20'000, 20'000) == error::too_many_operations);
}

TEST_CASE("examination: a large Txn has few long keys and comparisons", "[kv][examination]") {
    const auto objection_if_large = [](bytes_view encoded) {
        return examine(method::txn, encoded, write_size_ceiling, operation_count_ceiling).objection;
    };
    const bytes first(1'500'000, 'a');
    const bytes second(1'500'000, 'b');
    CHECK(objection_if_large(encode(txn_request{{}, {put(first)}, {}})) == error::none);
    CHECK(
        objection_if_large(encode(txn_request{{}, {put(first), put(second)}, {}})) ==
        error::request_too_large
    );

    txn_request inner;
    inner.compare.resize(90'000, with_key<compare>("a"));
    const bytes one = encode(txn_request{{}, {{inner}}, {}});
    const bytes five = one + one + one + one + one; // protobuf joins their lists
    CHECK(objection_if_large(five) == error::none);
    CHECK(objection_if_large(five + one) == error::too_many_operations);
}

TEST_CASE("examination: an operation without content is refused", "[kv][examination]") {
    CHECK(objection_to({{}}) == error::key_not_found);
    CHECK(objection_to({range("")}, {{}}) == error::empty_key);
    CHECK(objection_to({{}}, {range("")}) == error::key_not_found);
}

TEST_CASE("examination: a branch changes a key once", "[kv][examination]") {
    CHECK(objection_to({put("a"), put("a")}) == error::duplicate_key);
    CHECK(objection_to({}, {put("a"), put("a")}) == error::duplicate_key);
    CHECK(objection_to({put("a"), put("b")}) == error::none);
    CHECK(objection_to({put("a")}, {put("a")}) == error::none);

    CHECK(objection_to({put("a"), deletion("a")}) == error::duplicate_key);
    CHECK(objection_to({deletion("a"), put("a")}) == error::duplicate_key);
    CHECK(objection_to({deletion("a", "c"), put("b")}) == error::duplicate_key);
    CHECK(objection_to({deletion("a", "c"), put("c")}) == error::none);
    CHECK(objection_to({deletion("c", "a"), put("b")}) == error::none);
    CHECK(objection_to({deletion("a"), deletion("a")}) == error::none);
}

TEST_CASE("examination: a Txn may delete all keys and put new ones", "[kv][examination]") {
    CHECK(objection_to({deletion(from_key_on, from_key_on), put("a")}) == error::none);
    CHECK(objection_to({deletion("a", from_key_on), put("b")}) == error::none);
}

TEST_CASE("examination: nested Txns count as what they may change", "[kv][examination]") {
    CHECK(objection_to({txn({put("a")}), put("a")}) == error::duplicate_key);
    CHECK(objection_to({put("a"), txn({}, {put("a")})}) == error::duplicate_key);
    CHECK(objection_to({txn({put("a")}), txn({}, {put("a")})}) == error::duplicate_key);
    CHECK(objection_to({txn({deletion("a")}), put("a")}) == error::duplicate_key);
    CHECK(objection_to({txn({put("a")}), deletion("a")}) == error::duplicate_key);
    CHECK(objection_to({txn({deletion("a")}), txn({put("a")})}) == error::duplicate_key);
    CHECK(objection_to({txn({txn({put("a"), put("a")})})}) == error::duplicate_key);

    CHECK(objection_to({txn({put("a")}, {put("a")})}) == error::none);
    CHECK(objection_to({txn({deletion("a")}, {put("a")})}) == error::none);
    CHECK(objection_to({txn({put("a")}), txn({deletion("a")})}) == error::none);
}

TEST_CASE("examination: a Txn without a put or deletion is a read", "[kv][examination]") {
    const examined_request linearizable{.is_read = true};
    const examined_request serializable{.is_read = true, .is_serializable = true};
    CHECK(examine_txn({range("a")}) == linearizable);
    CHECK(examine_txn({range("a", true)}, {range("a", false)}) == linearizable);
    CHECK(examine_txn({range("a", true)}, {txn({range("b", true)})}) == serializable);
    CHECK(examine_txn({}) == linearizable);
    CHECK_FALSE(examine_txn({range("a", true)}, {txn({}, {deletion("a")})}).is_read);
}

TEST_CASE("examination: a Range may be serializable", "[kv][examination]") {
    const auto examined = [](bool serializable) {
        auto request = with_key<range_request>("a");
        request.serializable = serializable;
        return examine(method::range, encode(request));
    };
    CHECK(examined(false) == examined_request{.is_read = true});
    CHECK(examined(true) == examined_request{.is_read = true, .is_serializable = true});
}

TEST_CASE("examination: puts and leases need space", "[kv][examination]") {
    CHECK(examine(method::put, encode(with_key<put_request>("a"))).needs_space);
    CHECK(examine(method::lease_grant, "").needs_space);
    CHECK(examine_txn({}, {txn({put("a")})}).needs_space);
    CHECK_FALSE(examine_txn({deletion("a")}).needs_space);
    CHECK_FALSE(
        examine(method::delete_range, encode(with_key<delete_range_request>("a"))).needs_space
    );
    CHECK_FALSE(examine(method::compact, "").needs_space);
    CHECK_FALSE(examine(method::lease_revoke, "").needs_space);
}

TEST_CASE("examination: a write has a largest size and a read has none", "[kv][examination]") {
    const bytes write = encode(put_request{.key = "a", .value = "12345"});
    CHECK(examine(method::put, write, write.size()).objection == error::none);
    CHECK(examine(method::put, write, write.size() - 1).objection == error::request_too_large);
    CHECK(examine(method::put, "", 0).objection == error::empty_key);

    const bytes read = encode(with_key<range_request>("12345"));
    CHECK(examine(method::range, read, 1).objection == error::none);
}

TEST_CASE("examination: a negative revision is always compacted", "[kv][examination]") {
    CHECK(objection_of(method::compact, compaction_request{.revision = -1}) == error::compacted);
    CHECK(objection_of(method::compact, compaction_request{}) == error::none);
}

TEST_CASE("examination: a lease lives at most 9 billion seconds", "[kv][examination]") {
    constexpr std::int64_t limit = 9'000'000'000;
    CHECK(objection_of(method::lease_grant, lease_grant_request{.ttl = limit}) == error::none);
    CHECK(
        objection_of(method::lease_grant, lease_grant_request{.ttl = limit + 1}) ==
        error::lease_ttl_too_large
    );
}

TEST_CASE("examination: bytes that are no message are refused", "[kv][examination]") {
    constexpr bytes_view number_in_place_of_text = "\x0a";
    for (const method each :
         {method::range,
          method::put,
          method::delete_range,
          method::txn,
          method::compact,
          method::lease_grant,
          method::lease_revoke}) {
        CHECK(examine(each, number_in_place_of_text).objection == error::malformed_request);
    }
    // A comparison that is a number.
    CHECK(examine(method::txn, "\x08\x01").objection == error::malformed_request);
    // A Txn inside an operation that comes in two parts, which together are 128 too many.
    const bytes part = encode(txn({range("a")}));
    bytes doubled;
    append_field(doubled, 2, bytes_view{part + part});
    CHECK(examine(method::txn, doubled).objection == error::malformed_request);
    // A malformed Txn that a put replaces in the same operation.
    const bytes replaced = "\x22\x01\xff" + encode(put("a"));
    bytes hidden;
    append_field(hidden, 2, bytes_view{replaced});
    CHECK_FALSE(decode<txn_request>(hidden));
    CHECK(examine(method::txn, hidden).objection == error::malformed_request);
}

TEST_CASE("examination: Txns nest as deep as messages", "[kv][examination]") {
    request_op nested = range("a");
    for (int level = 1; level < wire::depth_max / 2; ++level) {
        nested = txn({std::move(nested)});
    }
    const bytes deepest = encode(txn_request{{}, {nested}, {}});
    CHECK(
        decode<txn_request>(deepest).has_value() ==
        (examine(method::txn, deepest).objection == error::none)
    );
    const bytes too_deep = encode(txn_request{{}, {txn({std::move(nested)})}, {}});
    CHECK_FALSE(decode<txn_request>(too_deep));
    CHECK(examine(method::txn, too_deep).objection == error::malformed_request);
}

} // namespace conclave::kv
