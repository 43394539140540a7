/// Orders that are carried out in steps.
#include "test/unit/kv/key_store.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

using test::delete_op;
using test::key_store;
using test::put_op;
using test::range_op;
using test::texts;
using test::txn_op;

namespace {

struct long_order {
    method what{};
    bytes request;
};

/// Orders that touch many keys of a store that `fill` has filled.
std::vector<long_order> long_orders() {
    const compare all_exist{
        .result = compare_result::greater,
        .target = compare_target::create,
        .key = "k",
        .range_end = "l"};
    const txn_request txn{
        .compare = {all_exist},
        .success = {
            put_op({.key = "b", .value = "new"}),
            delete_op({"k1", "k2", true}),
            txn_op({.compare = {all_exist}, .success = {range_op({.key = "k", .range_end = "l"})}}),
            delete_op({"k0", "k1"}),
            put_op({.key = "a", .lease = 7})}};
    return {
        {method::delete_range, encode(delete_range_request{"k0", "k2", true})},
        {method::lease_revoke, encode(lease_request{7})},
        {method::txn, encode(txn)}};
}

void fill(key_store& store) {
    store.grant(7);
    for (int number = 0; number < 30; ++number) {
        store.put("k" + std::to_string(number / 10) + std::to_string(number % 10), "old", 7);
    }
    store.checkpoint();
}

} // namespace

TEST_CASE("kv order: until it is finished reads see the revision before", "[kv][unfinished]") {
    for (const long_order& each : long_orders()) {
        key_store store;
        fill(store);
        const texts before = store.all();
        const rows::digest digest = store->digest();
        std::size_t steps = 1;
        REQUIRE_FALSE(store->apply(store.next_zxid(), {1, each.what, {}, each.request}, true, steps)
        );
        CHECK(steps == 0);
        CHECK(store->has_unfinished());
        std::optional<state::finished_order> finished;
        while (!finished) {
            CHECK(store.all() == before);
            CHECK(store->revision() == 31);
            CHECK(store->digest() == digest);
            CHECK(store.changes(32).empty());
            CHECK_FALSE(store->check_rows([] {}).has_searched);
            steps = 1;
            finished = store->work(steps);
        }
        CHECK_FALSE(store->has_unfinished());
        CHECK(store->revision() == 32);
        CHECK_FALSE(store.all() == before);
    }
}

TEST_CASE("kv order: its answer does not depend on the steps", "[kv][unfinished]") {
    for (const long_order& each : long_orders()) {
        key_store whole;
        fill(whole);
        const bytes expected = whole.apply(each.what, each.request).answer;
        for (std::size_t size = 1; size < 50; ++size) {
            key_store store;
            fill(store);
            std::size_t steps = size;
            bytes request = each.request;
            auto result = store->apply(store.next_zxid(), {1, each.what, {}, request}, true, steps);
            request.assign(request.size(), 'x');
            while (!result) {
                steps = size;
                if (auto finished = store->work(steps)) {
                    result = std::move(finished->result);
                }
            }
            CHECK(result->answer == expected);
            CHECK(store->digest() == whole->digest());
            CHECK(store.changes() == whole.changes());
        }
    }
}

TEST_CASE("kv order: keys that share a row take more steps than others", "[kv][unfinished]") {
    const std::size_t prefix_size = GENERATE(1U, 480U);
    std::vector<bytes> keys;
    keys.reserve(20);
    txn_request puts;
    for (int number = 0; number < 20; ++number) {
        keys.push_back(bytes(prefix_size, 'k') + std::to_string(number));
    }
    for (const bytes& each : keys) {
        puts.success.push_back({put_request{.key = each}});
    }
    const bytes deletion = encode(delete_range_request{.key = "k", .range_end = "l"});
    key_store store;
    for (const auto& [what, request] :
         {std::pair{method::txn, encode(puts)}, {method::delete_range, deletion}}) {
        std::size_t steps = 100;
        bool is_finished =
            store->apply(store.next_zxid(), {1, what, {}, request}, true, steps).has_value();
        CHECK(is_finished == (prefix_size == 1));
        while (!is_finished) {
            steps = 100;
            is_finished = store->work(steps).has_value();
        }
    }
    CHECK(store.all().empty());
}

TEST_CASE("kv order: the next ones wait for it", "[kv][unfinished]") {
    key_store store;
    fill(store);
    const long_order first = long_orders().front();
    const bytes put = encode(put_request{.key = "a", .value = "1"});
    std::size_t steps = 1;
    const zxid first_at = store.next_zxid();
    const zxid second_at = store.next_zxid();
    REQUIRE_FALSE(store->apply(first_at, {1, first.what, {}, first.request}, true, steps));
    steps = test::any_steps;
    REQUIRE_FALSE(store->apply(second_at, {1, method::put, {}, put}, true, steps));
    CHECK(store->unfinished_size() == first.request.size() + put.size() + 512); // with bookkeeping

    const auto finished = store->work(steps);
    REQUIRE(finished);
    CHECK(finished->at == first_at);
    CHECK(store->revision() == 32);
    const auto next = store->work(steps);
    REQUIRE(next);
    CHECK(next->at == second_at);
    CHECK(store->revision() == 33);
    CHECK_FALSE(store->work(steps));
    CHECK(store->unfinished_size() == 0);
}

TEST_CASE("kv order: it continues after a restart at any step", "[kv][unfinished]") {
    for (const long_order& each : long_orders()) {
        key_store whole;
        fill(whole);
        whole.apply(each.what, each.request);
        whole.put("z", "1");
        bool has_finished_at_once = false;
        for (std::size_t count = 1; !has_finished_at_once; ++count) {
            INFO("steps " << count);
            key_store store;
            fill(store);
            std::size_t steps = count;
            const order what{1, each.what, {}, each.request};
            has_finished_at_once = store->apply(store.next_zxid(), what, true, steps).has_value();
            const bytes put = encode(put_request{.key = "z", .value = "1"});
            steps = 0;
            REQUIRE_FALSE(store->apply(store.next_zxid(), {1, method::put, {}, put}, true, steps));
            store.checkpoint();
            store.restart();
            CHECK(store->revision() == (has_finished_at_once ? 32 : 31));
            CHECK_FALSE(store->check_rows([] {}).has_searched);
            // The second restart is in the middle of what the first one continued.
            steps = 3;
            static_cast<void>(store->work(steps));
            store.checkpoint();
            store.restart();
            while (store->has_unfinished()) {
                steps = test::any_steps;
                static_cast<void>(store->work(steps));
            }
            CHECK(store->digest() == whole->digest());
            CHECK(store.all() == whole.all());
            CHECK(store.changes() == whole.changes());
            CHECK_FALSE(store->check_rows([] {}).has_searched);
            store.checkpoint();
            CHECK(store.tables().row_count(rows::table::kv_meta) == 2); // `state` and `usage`
        }
    }
}

TEST_CASE(
    "kv order: a write with a too large answer says that it took effect", "[kv][unfinished]"
) {
    test::memory_tables tables;
    rows::write_buffer rows{tables};
    state keys{rows, 1000};
    std::size_t steps = test::any_steps;
    const auto apply = [&](method what, bytes_view request) {
        return *keys.apply(zxid{1}, {1, what, {}, request}, true, steps);
    };
    const bytes value(600, 'x');
    apply(method::begin, {});
    apply(method::put, encode(put_request{.key = "a", .value = value}));
    const txn_request txn{
        .success = {range_op({.key = "a"}), range_op({.key = "a"}), put_op({.key = "b"})}};
    const outcome result = apply(method::txn, encode(txn));
    CHECK(result.failed == error::applied_without_answer);
    CHECK(status_of(result.failed).code == grpc_code::resource_exhausted);
    CHECK(result.answer.empty());
    CHECK(keys.key_count() == 2);
    const delete_range_request deletion{"a", {}, true};
    CHECK(apply(method::delete_range, encode(deletion)).failed == error::none);
}

} // namespace conclave::kv
