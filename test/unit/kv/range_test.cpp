/// The keys that a Range returns.
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using test::key_store;
using test::texts;

namespace {

constexpr bytes_view zero_byte{"\0", 1};

/// Has the keys a (3 versions), b (1), c (2) and d (1).
class four_keys : public key_store {
public:
    four_keys() {
        for (const bytes_view key : {"a", "a", "a", "b", "c", "c", "d"}) {
            put(key, bytes{key} + std::to_string((*this)->revision()));
        }
    }
};

std::string names(const range_response& of) {
    std::string found;
    for (const key_value& each : of.kvs) {
        found += each.key;
    }
    return found;
}

} // namespace

TEST_CASE("kv range: the end of the range decides which keys it has", "[kv][range]") {
    key_store store;
    for (const bytes_view key : {"\x01", "a", "ab", "b", "\xff"}) {
        store.put(key);
    }
    const auto found = [&](bytes_view key, bytes_view end) {
        return names(store.range({.key = key, .range_end = end}).content);
    };
    CHECK(found("a", "") == "a");
    CHECK(found("a", "b") == "aab");
    CHECK(found("ab", zero_byte) == "abb\xff");
    CHECK(
        found(zero_byte, zero_byte) == "\x01"
                                       "aabb\xff"
    );
    CHECK(found("b", "a").empty());
    CHECK(found("x", "").empty());
}

TEST_CASE(
    "kv range: later pages of a list have exact counts and cost only their keys", "[kv][range]"
) {
    key_store store;
    constexpr std::int64_t key_count = 300;
    for (std::int64_t number = 0; number < key_count; ++number) {
        store.put("k" + std::to_string(1000 + number * 7 % key_count));
    }
    store.put("outside");
    range_request request{.key = "k", .range_end = "l", .limit = 7, .revision = store->revision()};
    request.min_mod_revision = GENERATE(0, 100);
    bytes next = "k";
    for (int page = 0;; ++page) {
        request.key = next;
        const bytes encoded = encode(request);
        reading read{*store.operator->(), method::range, encoded, {}};
        std::size_t steps = page == 0 ? test::any_steps : 130;
        REQUIRE(read.work(steps));
        const bytes answer = read.take_answer();
        const range_response found = decode<range_response>(answer).value();
        range_request counting = request;
        counting.count_only = true;
        REQUIRE(found.count == store.range(counting)->count);
        if (!found.more) {
            break;
        }
        next = bytes{found.kvs.back().key} + '\0';
        store.remove("k" + std::to_string(1299 - page));
    }
}

TEST_CASE("kv range: a page of another end or revision is counted again", "[kv][range]") {
    four_keys store;
    const bytes_view after_b{"b\0", 2};
    REQUIRE(store.range({.key = "a", .range_end = "z", .limit = 2})->more);
    CHECK(store.range({.key = after_b, .range_end = "d", .limit = 1})->count == 1);
    store.put("e");
    CHECK(store.range({.key = after_b, .range_end = "z", .limit = 1})->count == 3);
}

TEST_CASE("kv range: a limit cuts the keys and not the count", "[kv][range]") {
    four_keys store;
    const auto some = store.range({.key = "a", .range_end = "z", .limit = 2});
    CHECK(names(some.content) == "ab");
    CHECK(some->more);
    CHECK(some->count == 4);
    const auto whole = store.range({.key = "a", .range_end = "z", .limit = 4});
    CHECK(whole->kvs.size() == 4);
    CHECK_FALSE(whole->more);
    CHECK(store.range({.key = zero_byte, .range_end = zero_byte, .limit = 1})->count == 4);
    CHECK(store.range({.key = "a", .range_end = "z", .limit = -1})->kvs.size() == 4);
}

TEST_CASE("kv range: it returns counts or keys alone on request", "[kv][range]") {
    four_keys store;
    const auto counted =
        store.range({.key = "b", .range_end = "z", .limit = 1, .count_only = true});
    CHECK(counted->count == 3);
    CHECK(counted->kvs.empty());
    CHECK_FALSE(counted->more);
    const auto keys = store.range({.key = "a", .range_end = "c", .keys_only = true});
    CHECK(to_text(keys->kvs) == texts{"a= 2/4/3", "b= 5/5/1"});
}

TEST_CASE("kv range: keys are sorted before they are cut", "[kv][range]") {
    four_keys store;
    const auto sorted = [&](sort_order order, sort_target target, std::int64_t limit) {
        const auto found = store.range(
            {.key = "a",
             .range_end = "z",
             .limit = limit,
             .sort_order = order,
             .sort_target = target}
        );
        CHECK(found->more == (limit != 0));
        CHECK(found->count == 4);
        return names(found.content);
    };
    CHECK(sorted(sort_order::ascend, sort_target::key, 3) == "abc");
    CHECK(sorted(sort_order::descend, sort_target::key, 3) == "dcb");
    CHECK(sorted(sort_order::ascend, sort_target::version, 3) == "bdc");
    CHECK(sorted(sort_order::descend, sort_target::version, 3) == "acb");
    CHECK(sorted(sort_order::descend, sort_target::create, 2) == "dc");
    CHECK(sorted(sort_order::ascend, sort_target::mod, 0) == "abcd");
    CHECK(sorted(sort_order::descend, sort_target::value, 0) == "dcba");
}

TEST_CASE("kv range: a target without an order sorts what the limit has left", "[kv][range]") {
    // etcd 3.4.23 looks at one key more than the limit, and sorts those.
    four_keys store;
    const auto found =
        store.range({.key = "a", .range_end = "z", .limit = 2, .sort_target = sort_target::version}
        );
    CHECK(names(found.content) == "bc");
    CHECK(found->more);
}

TEST_CASE("kv range: revisions filter the keys before the limit", "[kv][range]") {
    four_keys store;
    const auto late = store.range(
        {.key = "a", .range_end = "z", .limit = 2, .min_mod_revision = 5, .max_mod_revision = 7}
    );
    CHECK(names(late.content) == "bc");
    CHECK_FALSE(late->more);
    CHECK(late->count == 4);
    const auto early = store.range(
        {.key = "a", .range_end = "z", .min_create_revision = 3, .max_create_revision = 6}
    );
    CHECK(names(early.content) == "bc");
}

TEST_CASE("kv range: the past can be read until it is compacted", "[kv][range]") {
    four_keys store;
    store.remove("a");
    CHECK(store.all(3) == texts{"a=a2 2/3/2"});
    CHECK(store.all(8) == texts{"a=a3 2/4/3", "b=b4 5/5/1", "c=c6 6/7/2", "d=d7 8/8/1"});
    CHECK(store.range({.key = "a", .revision = 10}).failed == error::future_revision);

    store.compact(3);
    store.sweep();
    CHECK(store.range({.key = "a", .revision = 2}).failed == error::compacted);
    CHECK(store.all(3) == texts{"a=a2 2/3/2"});
    CHECK(store.range({.key = "b", .revision = -1})->count == 1);
}

TEST_CASE("kv range: the header has the newest revision", "[kv][range]") {
    four_keys store;
    const bytes request = encode(range_request{.key = "a", .revision = 3});
    reading read{*store, method::range, request, {.cluster_id = 1, .member_id = 2, .raft_term = 3}};
    std::size_t steps = test::any_steps;
    REQUIRE(read.work(steps));
    const bytes answer = read.take_answer();
    CHECK(decode<range_response>(answer)->header == response_header{1, 2, 8, 3});
}

TEST_CASE("kv range: a revision is found among very many", "[kv][range]") {
    key_store store;
    for (int count = 0; count < 9'000; ++count) {
        store.put("a", std::to_string(store->revision()));
    }
    for (const std::int64_t revision : {2, 3, 63, 64, 65, 66, 129, 4095, 4096, 4097, 4098, 8999}) {
        const bytes request = encode(range_request{.key = "a", .revision = revision});
        reading read{*store, method::range, request, {}};
        std::size_t steps = 600;
        REQUIRE(read.work(steps));
        CHECK(steps > 0);
        const bytes answer = read.take_answer();
        CHECK(decode<range_response>(answer)->kvs.front().value == std::to_string(revision - 1));
    }
}

TEST_CASE("kv range: a long one sees one revision whatever happens meanwhile", "[kv][range]") {
    for (const sort_order order : {sort_order::none, sort_order::descend}) {
        key_store store;
        for (int number = 100; number < 200; ++number) {
            store.put("k" + std::to_string(number), "old");
        }
        const texts expected = store.all();
        bytes request = encode(range_request{.key = "k", .range_end = "l", .sort_order = order});
        reading read{*store, method::range, request, {}};
        std::size_t steps = 3;
        REQUIRE_FALSE(read.work(steps));
        read.own_request();
        request.assign(request.size(), 'x');
        for (int number = 100; number < 200; number += 2) {
            store.put("k" + std::to_string(number), "new");
            store.remove("k" + std::to_string(number + 1));
        }
        store.compact(store->revision());
        store.sweep();
        store.checkpoint();
        for (bool is_finished = false; !is_finished;) {
            steps = 3;
            is_finished = read.work(steps);
        }
        const bytes answer = read.take_answer();
        const auto response = decode<range_response>(answer);
        texts found = to_text(response->kvs);
        if (order == sort_order::descend) {
            std::reverse(found.begin(), found.end());
        }
        CHECK(response->count == 100);
        CHECK(found == expected);
    }
}

TEST_CASE("kv range: a large answer is made in pieces that give the same message", "[kv][range]") {
    key_store store;
    const std::size_t value_size = GENERATE(200'000U, 1U << 20U);
    for (char name = 'a'; name <= 'z'; ++name) {
        store.put(bytes{name}, bytes(value_size, name));
    }
    const bytes request = encode(range_request{.key = "a", .range_end = "{"});
    reading at_once{*store, method::range, request, {}};
    std::size_t steps = test::any_steps;
    REQUIRE(at_once.work(steps));
    const bytes expected = at_once.take_answer();

    reading read{*store, method::range, request, {}};
    for (steps = 100; !read.work(steps);) {
        steps = 100;
    }

    CHECK(read.size() == expected.size());
    call_output answer = read.take_output();
    CHECK(answer.pieces.size() >= 2);
    for (const bytes& each : answer.pieces) {
        CHECK(each.size() < (3U << 20U));
    }
    CHECK(answer.size() == expected.size());
    CHECK((answer.take_whole() == expected));
}

TEST_CASE("kv range: one that waits sees the state at its first step", "[kv][range]") {
    key_store store;
    store.put("a", "1");
    const bytes request = encode(range_request{.key = "a"});
    reading read{*store, method::range, request, {}};
    store.put("a", "2");
    store.compact(3);
    store.sweep();
    std::size_t steps = test::any_steps;
    REQUIRE(read.work(steps));
    const bytes answer = read.take_answer();
    CHECK(to_text(decode<range_response>(answer)->kvs) == texts{"a=2 2/3/2"});
}

TEST_CASE("kv range: an answer above the limit fails", "[kv][range]") {
    key_store store;
    store.put("a", bytes(1000, 'x'));
    const bytes request = encode(range_request{.key = "a"});
    for (const std::size_t size_max : {std::size_t{1000}, std::size_t{1100}}) {
        reading read{*store, method::range, request, {}, size_max};
        std::size_t steps = test::any_steps;
        REQUIRE(read.work(steps));
        CHECK(read.failed() == (size_max == 1000 ? error::request_too_large : error::none));
    }
}

} // namespace conclave::kv
