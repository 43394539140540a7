/// Calls of etcd clients pause for rows on disk, so the core thread does not wait for them.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <catch2/catch.hpp>

#include <set>

namespace conclave::disk_pause_test {

using kv::method;

namespace {

constexpr int key_count = 40;

bytes key_of(int number) {
    return "key/" + std::to_string(100 + number);
}

/// Each key has three versions, and all are in the checkpoint.
class server_with_keys : public test::etcd_ensemble {
public:
    explicit server_with_keys(std::size_t value_size = 200) {
        for (const char letter : {'a', 'b', 'c'}) {
            for (int number = 0; number < key_count; ++number) {
                must(method::put, kv::put_request{key_of(number), bytes(value_size, letter)});
            }
        }
        checkpoint(at);
    }

    void evict_all() {
        test::memory_tables& tables = member().tables();
        tables.is_on_disk = [this, &tables](rows::table in, bytes_view key) {
            if (is_cold(in, key)) {
                requesters.insert(tables.turn().by);
                asked.emplace(in, key);
            }
            return is_cold(in, key);
        };
        tables.on_read = [this](rows::table in, bytes_view key) {
            blocking_count += is_cold(in, key) ? 1 : 0;
        };
    }

    /// @return the number of reports from the disk until the call has ended
    int serve(kv::call_id call, bool keeps_rows = true) {
        int count = 0;
        for (; !await(call).end; ++count) {
            REQUIRE_FALSE(asked.empty());
            REQUIRE(count < 10'000);
            if (keeps_rows) {
                fetched_.merge(asked);
            }
            asked.clear();
            member().server().on_rows_fetched(member().now());
        }
        return count;
    }

    std::set<std::pair<rows::table, bytes>> asked;
    std::set<rows::requester> requesters;
    int blocking_count = 0;

private:
    [[nodiscard]] bool is_cold(rows::table in, bytes_view key) const {
        return (in == rows::table::kv_key || in == rows::table::kv_event) &&
               !fetched_.contains({in, bytes{key}});
    }

    std::set<std::pair<rows::table, bytes>> fetched_;
};

/// @return the number of pauses
template <class Request>
int check_that_it_pauses(method what, const Request& request, std::size_t value_size = 200) {
    server_with_keys warm{value_size};
    server_with_keys cold{value_size};
    cold.evict_all();

    const kv::call_id call = cold.begin(what, request);
    const int pause_count = cold.serve(call);

    CHECK(pause_count != 0);
    CHECK(cold.blocking_count == 0);
    CHECK(cold.await(call).end == kv::error::none);
    CHECK(cold.await(call).messages == warm.call(what, request).messages);
    return pause_count;
}

} // namespace

TEST_CASE("disk pause: lists and hashes read no row that is on disk", "[replica]") {
    kv::range_request list{"key/", "key0"};
    SECTION("of the newest revision") {
        check_that_it_pauses(method::range, list);
        check_that_it_pauses(method::range_stream, list);
        check_that_it_pauses(method::hash_kv, kv::empty_request{});
    }
    SECTION("of an earlier one") {
        list.revision = key_count / 2;
        list.count_only = GENERATE(false, true);
        check_that_it_pauses(method::range, list);
    }
    SECTION("sorted") {
        list.sort_order = kv::sort_order::descend;
        list.sort_target = GENERATE(kv::sort_target::key, kv::sort_target::value);
        check_that_it_pauses(method::range, list);
    }
}

TEST_CASE("disk pause: writes and compactions read no row that is on disk", "[replica]") {
    const std::size_t value_size = GENERATE(10U, 200U);
    const bool wants_previous = GENERATE(false, true);
    check_that_it_pauses(
        method::put, kv::put_request{key_of(1), "new", 0, wants_previous}, value_size
    );
    check_that_it_pauses(
        method::delete_range, kv::delete_range_request{"key/", "key0", wants_previous}, value_size
    );
    check_that_it_pauses(method::compact, kv::compaction_request{key_count + key_count, true});
}

TEST_CASE("disk pause: a Txn asks for all its keys at once", "[replica]") {
    const bool writes = GENERATE(false, true);
    std::deque<bytes> keys;
    const auto next_key = [&]() -> bytes_view {
        return keys.emplace_back(key_of(static_cast<int>(keys.size())));
    };
    kv::txn_request txn;
    for (int count = 0; count < key_count / 4; ++count) {
        txn.compare.push_back({kv::compare_result::not_equal, kv::compare_target::value, next_key()}
        );
        txn.success.emplace_back().request = kv::range_request{next_key()};
        if (writes) {
            txn.success.emplace_back().request = kv::put_request{next_key(), "new", 0, true};
            txn.success.emplace_back().request = kv::delete_range_request{next_key()};
        }
    }
    // Keys and values, of the comparisons and of the operations.
    CHECK(check_that_it_pauses(method::txn, txn) == 4);
}

TEST_CASE("disk pause: the checks of a Txn read no row that is on disk", "[replica]") {
    const bytes key = key_of(1);
    kv::txn_request txn;
    txn.success.emplace_back().request = kv::put_request{.key = key, .ignore_lease = true};
    check_that_it_pauses(method::txn, txn);
}

TEST_CASE("disk pause: a read sees no part of a paused Txn, and pauses too", "[replica]") {
    server_with_keys server;
    const bytes first = key_of(1);
    const bytes second = key_of(2);
    server.evict_all();
    server.serve(server.begin(method::txn, kv::txn_request{{{.key = first}}}));
    kv::txn_request txn;
    txn.success.emplace_back().request = kv::put_request{first, "new"};
    txn.success.emplace_back().request = kv::put_request{second, "new"};
    REQUIRE_FALSE(server.call(method::txn, txn).end.has_value());

    const kv::call_id read =
        server.begin(method::range, kv::range_request{.key = first, .serializable = true});

    CHECK(server.serve(read) == 1);
    CHECK(server.blocking_count == 0);
    CHECK(server.await(read).take<kv::range_response>()->kvs.at(0).value == bytes(200, 'c'));
}

TEST_CASE("disk pause: a page fetches only its own values", "[replica]") {
    server_with_keys server;
    std::set<bytes> values;
    server.member().tables().is_on_disk = [&](rows::table in, bytes_view key) {
        if (in == rows::table::kv_event) {
            values.emplace(key);
        }
        return false;
    };
    CHECK(
        server.must<kv::range_response>(method::range, kv::range_request{"key/", "key0", 2})
            ->count == key_count
    );
    CHECK(values.size() == 2);
}

TEST_CASE("disk pause: a list looks ahead by a megabyte", "[replica]") {
    server_with_keys server{std::size_t{64} << 10U};
    std::set<bytes> values;
    server.member().tables().has_cold_scans = false;
    server.member().tables().is_on_disk = [&](rows::table in, bytes_view key) {
        return in == rows::table::kv_event && values.emplace(key).first != values.end();
    };
    CHECK_FALSE(server.call(method::range, kv::range_request{"key/", "key0"}).end.has_value());
    CHECK(values.size() == 16);
}

TEST_CASE(
    "disk pause: while the disk stalls, the server rests and answers from memory", "[replica]"
) {
    server_with_keys server;
    server.must(method::put, kv::put_request{"hot", "1"});
    server.evict_all();
    std::vector<kv::call_id> waiting(10);
    for (kv::call_id& each : waiting) {
        each = server.begin(method::hash_kv, kv::empty_request{});
    }
    server.must(method::put, kv::put_request{"hot", "2"});
    waiting.push_back(server.begin(method::put, kv::put_request{key_of(1), "new"}));
    server.settle();

    CHECK_FALSE(server.member().server().has_work());
    const kv::range_request hot{.key = "hot", .serializable = true};
    CHECK(server.must<kv::range_response>(method::range, hot)->kvs.at(0).value == "2");
    for (const kv::call_id each : waiting) {
        server.serve(each);
        CHECK(server.await(each).end == kv::error::none);
    }
    CHECK(server.blocking_count == 0);
}

TEST_CASE(
    "disk pause: a read uses its client's share of the disk, a write the server's", "[replica]"
) {
    server_with_keys server;
    server.evict_all();
    const method what = GENERATE(method::range, method::range_stream, method::delete_range);

    const kv::call_id call = server.begin(what, kv::range_request{"key/", "key0"});
    server.serve(call);

    const rows::requester expected = what == method::delete_range
                                         ? rows::requester::server
                                         : rows::etcd_requester(call.connection);
    CHECK(server.requesters == std::set{expected});
}

TEST_CASE("disk pause: only the first reads of a connection ask the disk", "[replica]") {
    server_with_keys server;
    server.evict_all();
    std::vector<kv::call_id> calls(200);
    for (int number = 200; kv::call_id & each : calls) {
        each = server.begin(method::range, kv::range_request{key_of(--number)});
    }
    server.settle();
    CHECK(server.asked.size() == 64);

    for (const kv::call_id each : std::span{calls}.first(64)) {
        server.cancel(each);
    }
    server.serve(calls.back());
    CHECK(server.await(calls.back()).take<kv::range_response>()->count == 1);
    CHECK(server.blocking_count == 0);
}

TEST_CASE("disk pause: a call without permission does not ask the disk", "[replica]") {
    server_with_keys server;
    server.add_user("guest");
    server.enable_auth();
    server.log_in("guest");
    server.evict_all();

    const method what = GENERATE(method::range, method::put, method::delete_range);
    CHECK(server.call(what, kv::range_request{key_of(1)}).end == kv::error::permission_denied);
    CHECK(server.asked.empty());
}

TEST_CASE("disk pause: the empty range of a health check needs no row", "[replica]") {
    server_with_keys server;
    server.evict_all();
    server.member().certified_user = kv::server_caller;

    CHECK(
        server.must<kv::range_response>(method::range, kv::range_request{"health", "health"})
            ->count == 0
    );
    CHECK(server.asked.empty());
    CHECK(server.blocking_count == 0);
}

TEST_CASE("disk pause: a call stays aside for as long as its client is queued", "[replica]") {
    server_with_keys server;
    server.evict_all();
    server.serve(server.begin(method::range, kv::range_request{"key/"})); // the list can begin
    server.member().tables().has_long_queue = true;
    const method what = GENERATE(method::range, method::range_stream, method::delete_range);
    const kv::call_id call = server.begin(what, kv::range_request{"key/", "key0"});

    for (int count = 0; count < 300; ++count) {
        server.settle();
        server.member().server().on_rows_fetched(server.member().now());
    }
    server.member().tables().has_long_queue = false;
    server.serve(call);
    CHECK(server.blocking_count == 0);
}

TEST_CASE("disk pause: a value may be evicted while its read waits for a turn", "[replica]") {
    server_with_keys server{300'000};
    server.member().tables().is_on_disk = [](rows::table /*in*/, bytes_view /*key*/) {
        return false;
    };
    std::vector<kv::call_id> calls(rows::prefetch_count_max);
    for (int number = 0; kv::call_id & each : calls) {
        each = server.begin(method::range, kv::range_request{key_of(number++)});
    }

    server.evict_all();

    CHECK(server.serve(calls.back()) != 0);
    CHECK(server.blocking_count == 0);
}

TEST_CASE("disk pause: calls end even if memory keeps none of their rows", "[replica]") {
    server_with_keys server;
    server.evict_all();

    CHECK(server.serve(server.begin(method::put, kv::put_request{key_of(1), "new"}), false) == 256);
    CHECK(server.serve(server.begin(method::hash_kv, kv::empty_request{}), false) == 256);
}

TEST_CASE("disk pause: without patience, a hash waits for few values in one batch", "[replica]") {
    server_with_keys server;
    server.evict_all();
    const kv::call_id call = server.begin(method::hash_kv, kv::empty_request{});
    int value_count = 0;
    server.member().tables().on_read = [&](rows::table in, bytes_view /*key*/) {
        value_count += in == rows::table::kv_event ? 1 : 0;
    };

    for (int count = 0; !server.member().log_of(call).end; ++count) {
        REQUIRE(count < 1000);
        const int count_before = value_count;
        server.member().server().on_rows_fetched(server.member().now());
        server.member().server().on_idle(server.member().now());
        server.member().deliver();
        REQUIRE(value_count - count_before <= 10);
    }
    CHECK(server.await(call).end == kv::error::none);
    CHECK(value_count == key_count);
}

TEST_CASE("disk pause: a write that waits in a checkpoint survives a crash", "[replica]") {
    server_with_keys server;
    server.evict_all();
    REQUIRE_FALSE(server.call(method::put, kv::put_request{key_of(1), "new"}).end.has_value());
    server.checkpoint(server.at);

    server.crash(server.at);
    server.start(server.at);
    server.elect();
    server.serve(server.begin(method::range, kv::range_request{key_of(1)}));

    CHECK(
        server.must<kv::range_response>(method::range, kv::range_request{key_of(1)})
            ->kvs.at(0)
            .value == "new"
    );
}

} // namespace conclave::disk_pause_test
