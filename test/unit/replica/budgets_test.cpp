/// Rates and numbers of watches for prefixes of paths and keys.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <fmt/format.h>

namespace conclave::test::budgets {

namespace {

using namespace std::chrono_literals;
using kv::method;

core::settings enforcing() {
    core::settings made;
    made.preparation.enforce_quota = true;
    return made;
}

bytes get_frame(bytes_view path, bool watches = false) {
    return request_frame(1, opcode::exists, path, watches);
}

bytes checks_frame(int count) {
    bytes multi = request_frame(1, opcode::multi);
    for (; count > 0; --count) {
        const multi_header check{static_cast<std::int32_t>(opcode::check), false, -1};
        jute::writer{multi}(check, bytes_view{"/a"}, -1);
    }
    jute::writer{multi}(multi_header{-1, true, -1});
    return multi;
}

struct budgeted_server {
    budgeted_server() {
        for (const char* const path :
             {"/a",
              "/zookeeper/quota/a",
              "/zookeeper/quota/zookeeper",
              "/zookeeper/quota/zookeeper/keys",
              "/zookeeper/quota/zookeeper/keys/a%2F"}) {
            server->call(operator_client, create_frame(1, path));
        }
    }

    /// Sets the budget of /a, and of the keys that begin with "a/".
    void set_limits(bytes_view text) {
        for (const char* const subject : {"a", "zookeeper/keys/a%2F"}) {
            const bytes path = fmt::format("/zookeeper/quota/{}/zookeeper_limits", subject);
            server->call(operator_client, create_frame(1, path));
            server->call(operator_client, request_frame(1, opcode::set_data, path, text, -1));
        }
    }

    void run_for(std::chrono::milliseconds time) {
        for (; time > 0ms; time -= 10ms) {
            server->advance(10ms);
        }
    }

    std::size_t replies_to(replica_driver::connection which) {
        return server->log_of(which).frames.size();
    }

    replica_disk disk;
    std::optional<replica_driver> server{std::in_place, disk, enforcing()};
    replica_driver::connection operator_client = server->open(60'000);
};

} // namespace

TEST_CASE_METHOD(budgeted_server, "budgets: connections share a rate evenly", "[budgets]") {
    set_limits("readRate=100");
    const std::array clients{server->open(), server->open()};
    for (int count = 0; count < 1000; ++count) {
        server->send(clients.at(count % 2), get_frame("/a/x"));
    }
    run_for(5s);
    CHECK(replies_to(clients[0]) == Approx(263).margin(1));
    CHECK(replies_to(clients[1]) == Approx(263).margin(1));

    set_limits("");
    CHECK(replies_to(clients[0]) + replies_to(clients[1]) == 1000);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a rate delays nothing else", "[budgets]") {
    set_limits("readRate=1");
    const auto delayed = server->open();
    const auto other = server->open();
    server->call(delayed, get_frame("/a"));
    server->send(delayed, get_frame("/a"));
    CHECK(server->call(delayed, request_frame(ping_xid.value, opcode::ping)).header.id == ping_xid);
    CHECK(server->call(other, get_frame("/ab")).header.error == errc::no_node);
    CHECK(server->call(other, create_frame(1, "/a/new")).header.error == errc::ok);
    CHECK(replies_to(delayed) == 0);
}

TEST_CASE_METHOD(budgeted_server, "budgets: each operation of a multi counts", "[budgets]") {
    set_limits("writeRate=10");
    const auto client = server->open();
    server->send(client, checks_frame(20));
    server->settle();
    run_for(1640ms);
    CHECK(replies_to(client) == 0);
    run_for(10ms);
    CHECK(replies_to(client) == 1);
}

TEST_CASE_METHOD(
    budgeted_server, "budgets: a multi shares the rate with single writes", "[budgets]"
) {
    set_limits("writeRate=10");
    const auto large = server->open(60'000);
    const auto small = server->open();
    server->send(large, checks_frame(100));
    for (int count = 0; count < 10; ++count) {
        server->send(small, request_frame(1, opcode::set_data, bytes_view{"/a"}, bytes_view{}, -1));
    }
    run_for(2100ms);
    CHECK(replies_to(small) == 10);
    CHECK(replies_to(large) == 0);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a denied multi leaves no debt", "[budgets]") {
    const auto acl = world_acl(permission::write);
    server->call(operator_client, request_frame(1, opcode::set_acl, bytes_view{"/a"}, acl, -1));
    set_limits("writeRate=10");
    const auto client = server->open();
    CHECK(server->call(client, checks_frame(1000)).header.error == errc::ok); // its result: NoAuth

    server->send(client, request_frame(1, opcode::set_data, bytes_view{"/a"}, bytes_view{}, -1));
    server->settle();
    CHECK(replies_to(client) == 1);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a large multi passes on credit", "[budgets]") {
    set_limits("writeRate=10,readRate=10");
    const auto client = server->open(6000);
    const auto is_served_after = [&](auto which, const bytes& frame, auto time) {
        server->send(which, frame);
        server->settle();
        run_for(time);
        return replies_to(which) == 1 && server->log_of(which).take().header.error == errc::ok;
    };
    REQUIRE(is_served_after(client, checks_frame(200), 2s));

    SECTION("other sessions and other rates do not pay for it") {
        CHECK(is_served_after(client, get_frame("/a"), 0s));
        CHECK(is_served_after(server->open(), checks_frame(2), 200ms));
    }
    SECTION("the heartbeat of a lock does not wait") {
        CHECK(is_served_after(client, checks_frame(1), 0s));
    }
    SECTION("small writes of its session wait and pass") {
        CHECK_FALSE(is_served_after(client, checks_frame(2), 1990ms));
        run_for(10ms);
        CHECK(server->log_of(client).take().header.error == errc::ok);
    }
    SECTION("further ones keep the rate while the client pings") {
        server->send(client, checks_frame(200));
        server->send(client, checks_frame(200));
        std::vector<int> served_at_s;
        for (int second = 4; second <= 40; second += 2) {
            run_for(2s);
            if (replies_to(client) != 0) {
                CHECK(server->log_of(client).take().header.error == errc::ok);
                served_at_s.push_back(second);
            }
            server->call(client, request_frame(ping_xid.value, opcode::ping));
        }
        CHECK(served_at_s == std::vector{14, 34});
    }
    SECTION("a client that does not ping is refused until it has credit again") {
        for (int count = 0; count < 3; ++count) {
            server->send(client, checks_frame(200));
            run_for(3s);
            CHECK(server->log_of(client).take().header.error == errc::operation_timeout);
        }
        CHECK(is_served_after(client, checks_frame(200), 3s));
    }
    SECTION("a new rate cancels the debt") {
        set_limits("writeRate=1000");
        CHECK(is_served_after(client, checks_frame(200), 0s));
    }
}

TEST_CASE_METHOD(budgeted_server, "budgets: long multis pass one after the other", "[budgets]") {
    set_limits("writeRate=100");
    const std::array clients{server->open(30'000), server->open(30'000), server->open(30'000)};
    for (const auto each : clients) {
        server->send(each, checks_frame(600));
    }
    run_for(6300ms); // the second one shares the rate with the last 50 operations of the first
    REQUIRE(replies_to(clients[0]) == 1);
    CHECK(replies_to(clients[1]) + replies_to(clients[2]) == 0);
    run_for(3800ms);
    for (const auto each : clients) {
        CHECK(server->log_of(each).take().header.error == errc::ok);
    }
}

TEST_CASE_METHOD(budgeted_server, "budgets: a client is served before its timeout", "[budgets]") {
    server->call(operator_client, create_frame(1, "/a/large", bytes(100'000, 'x')));
    set_limits("byteRate=100");
    const auto client = server->open(9000);
    for (int count = 0; count < 3; ++count) {
        server->send(client, request_frame(1, opcode::get_data, bytes_view{"/a/large"}, false));
    }
    run_for(2990ms);
    CHECK(replies_to(client) == 1);
    run_for(10ms);
    CHECK(replies_to(client) == 2);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a multiRead pays for each path", "[budgets]") {
    server->call(operator_client, create_frame(1, "/a/large", bytes(100'000, 'x')));
    server->call(operator_client, create_frame(1, "/free", bytes(100'000, 'x')));
    set_limits("byteRate=10000");
    const auto read_both = [&](bytes_view first, bytes_view second) {
        const multi_header get{static_cast<std::int32_t>(opcode::get_data), false, -1};
        const multi_header end{-1, true, -1};
        const bytes frame =
            request_frame(1, opcode::multi_read, get, first, false, get, second, false, end);
        server->call(server->open(), frame);
        const auto other = server->open();
        server->send(other, get_frame("/a"));
        server->settle();
        return replies_to(other);
    };
    CHECK(read_both("/a", "/free") == 1);
    CHECK(read_both("/free", "/a/large") == 0);
}

TEST_CASE_METHOD(budgeted_server, "budgets: forced replies leave a bounded debt", "[budgets]") {
    server->call(operator_client, create_frame(1, "/a/large", bytes(100'000, 'x')));
    set_limits("byteRate=100000");
    for (int count = 0; count < 100; ++count) {
        server->send(
            server->open(6000), request_frame(1, opcode::get_data, bytes_view{"/a/large"}, false)
        );
    }
    run_for(3s);
    const auto later = server->open(60'000);
    server->send(later, get_frame("/a"));
    run_for(11s);
    CHECK(replies_to(later) == 1);
    CHECK(server->server().zookeeper().budgets().all().at("/a").delayed_count == 99);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a delayed close outlives its connection", "[budgets]") {
    set_limits("readRate=1");
    const auto client = server->open();
    server->call(client, create_frame(1, "/own", "", create_mode::ephemeral));
    server->send(client, get_frame("/a"));
    server->send(client, get_frame("/a"));
    server->send(client, request_frame(1, opcode::close_session));
    server->disconnect(client);
    server->settle();
    CHECK(server->call(operator_client, get_frame("/own")).header.error == errc::no_node);
}

TEST_CASE_METHOD(
    budgeted_server, "budgets: a silent client lives until it is served", "[budgets]"
) {
    set_limits("readRate=1");
    const auto client = server->open(6000);
    for (int count = 0; count < 20; ++count) {
        server->send(client, get_frame("/a"));
    }
    run_for(20s);
    CHECK(replies_to(client) == 20);
    CHECK_FALSE(server->log_of(client).closed);
    run_for(8s);
    CHECK(server->log_of(client).closed);
}

TEST_CASE_METHOD(budgeted_server, "budgets: a watch limit counts earlier watches", "[budgets]") {
    const auto first = server->open();
    const auto second = server->open();
    for (int number = 0; number < 20; ++number) {
        server->call(first, get_frame(fmt::format("/a/{}", number), true));
    }
    set_limits("watchLimit=21");
    CHECK(server->call(second, get_frame("/a", true)).header.error == errc::ok);
    CHECK(server->call(second, get_frame("/a/0", true)).header.error == errc::quota_exceeded);
    CHECK(server->call(second, get_frame("/a", true)).header.error == errc::ok);
    CHECK(server->call(second, get_frame("/b", true)).header.error == errc::no_node);
    server->disconnect(first);
    server->settle();
    CHECK(server->server().zookeeper().budgets().all().at("/a").watch_count == 1);
}

TEST_CASE_METHOD(budgeted_server, "budgets: keys have their rate after a restart", "[budgets]") {
    set_limits("writeRate=20");
    server.emplace(disk, enforcing());
    const auto put = [&](bytes_view key) {
        return server->begin(method::put, kv::put_request{key});
    };
    std::vector<kv::call_id> calls(200);
    std::ranges::generate(calls, [&] { return put("a/key"); });
    const kv::call_id outside = put("a0");
    const kv::call_id read = server->begin(method::range, kv::range_request{"a/key"});
    server->settle();
    CHECK(server->log_of(outside).end == kv::error::none);
    CHECK(server->log_of(read).end == kv::error::none);
    run_for(5s);
    const auto has_ended = [&](kv::call_id each) {
        return server->log_of(each).end == kv::error::none;
    };
    CHECK(std::ranges::count_if(calls, has_ended) == 106);
}

TEST_CASE_METHOD(
    budgeted_server, "budgets: watches of keys above the limit are refused", "[budgets]"
) {
    const kv::call_id stream = server->begin(method::watch, kv::empty_request{});
    const auto is_refused = [&](bytes_view key) {
        server->send(stream, watch_request_for(key));
        return server->log_of(stream).take<kv::watch_response>()->canceled;
    };
    CHECK_FALSE(is_refused("a/1"));
    set_limits("watchLimit=2");
    CHECK_FALSE(is_refused("a/2"));
    CHECK(is_refused("a/3"));
    CHECK_FALSE(is_refused("b"));
    server->server().etcd().on_call_gone(stream, server->now());
    server->settle();
    CHECK(server->server().etcd().budgets().all().at("a/").watch_count == 0);
}

TEST_CASE("budgets: a delayed call is checked again at its release", "[budgets]") {
    etcd_ensemble keys;
    keys.member().server().etcd().set_budget("a/", {.read_rate = 1});
    keys.must(method::range, kv::range_request{"a/1"});
    const kv::call_id stream = keys.begin(method::range_stream, kv::range_request{"a/", "a0"});
    keys.enable_auth();
    keys.member().advance(1s);
    CHECK(keys.member().log_of(stream).messages.empty());
    CHECK(keys.member().log_of(stream).end.value() != kv::error::none);
}

TEST_CASE("budgets: an inner budget lifts no limit of the outer one", "[budgets]") {
    etcd_ensemble keys;
    keys.member().server().etcd().set_budget("a/", {.write_rate = 1});
    keys.member().server().etcd().set_budget("a/b/", {.watch_count = 100});
    keys.must(method::put, kv::put_request{"a/b/c"});
    CHECK_FALSE(keys.call(method::put, kv::put_request{"a/b/c"}).end);
}

TEST_CASE("budgets: reads that wait for a barrier cannot exceed a byte rate", "[budgets]") {
    etcd_ensemble keys{3};
    keys.must(method::put, kv::put_request{"a/large", bytes(100'000, 'x')});
    keys.member().server().etcd().set_budget("a/", {.byte_rate = 100'000});
    std::vector<kv::call_id> calls(20);
    std::ranges::generate(calls, [&] {
        return keys.begin(method::range, kv::range_request{"a/large"});
    });
    keys.settle();
    const auto has_ended = [&](kv::call_id each) {
        return keys.member().log_of(each).end.has_value();
    };
    CHECK(std::ranges::count_if(calls, has_ended) == 1);
}

TEST_CASE("budgets: a call that is given up leaves the debt to its connection", "[budgets]") {
    etcd_ensemble keys;
    keys.must(method::put, kv::put_request{"a/large", bytes(100'000, 'x')});
    keys.member().server().etcd().set_budget("a/", {.byte_rate = 10'000});
    keys.must(method::range, kv::range_request{"a/large"});
    keys.cancel(keys.begin(method::range, kv::range_request{"a/large"}));

    const kv::call_id next = keys.begin(method::range, kv::range_request{"a/large"});
    for (int count = 0; count < 90; ++count) {
        keys.member().advance(100ms);
    }
    CHECK(keys.member().log_of(next).messages.empty());
    for (int count = 0; count < 15; ++count) {
        keys.member().advance(100ms);
    }
    CHECK(keys.member().log_of(next).messages.size() == 1);
}

TEST_CASE("budgets: locks count, and calls beyond the room for delays are refused", "[budgets]") {
    core::settings configured;
    configured.keys.delayed_size_max = 400'000;
    etcd_ensemble keys{1, configured};
    keys.grant_lease(1);
    keys.member().server().etcd().set_budget("a/", {.write_rate = 1});
    keys.must(method::lock, kv::lock_request{"a/lock", 1});
    const bytes value(60'000, 'x');
    CHECK_FALSE(keys.call(method::put, kv::put_request{"a/1", value}).end);
    CHECK(
        keys.call(method::put, kv::put_request{"a/2", value}).end == kv::error::too_many_requests
    );
    keys.must(method::put, kv::put_request{"b", value});
}

} // namespace conclave::test::budgets
