#include "server/ports/net/peers/peer_network.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/net/peer_fixture.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

TEST_CASE("peer network: peers come and go while it runs", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    peer_server three{loop, 3};
    one.start();
    two.start();
    three.start();
    one.dial({&two});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    one.dial({&three, &two});
    REQUIRE(loop.await([&] { return are_linked(one, three); }));
    CHECK(one.with(two).ups == 1);
    one.dial({&three});
    // The link with a server that is not dialed any more stays until it is dropped.
    CHECK(one.is_linked(two));
    one.network->drop(server_id{2}, one.with(two).generation, "not a member any more");
    CHECK(one.is_linked(two)); // reported later
    REQUIRE(loop.await([&] { return !one.is_linked(two) && !two.is_linked(one); }));
    CHECK(one.with(two).losses == std::vector{net::link_loss::dropped});
    CHECK(one.network->status().size() == 1);
    one.network->drop(server_id{3}, net::link_generation{999}, "of another generation");
    CHECK(one.is_linked(three));
    one.network->drop(server_id{3}, one.with(three).generation, "dialed again");
    REQUIRE(loop.await([&] { return one.with(three).ups == 2 && are_linked(one, three); }));
    CHECK_FALSE(one.is_linked(two));
    CHECK(one.with(two).ups == 1);
}

TEST_CASE("peer network: an address that changes is dialed", "[net][peer]") {
    event_loop loop;
    net::peer_limits patient = quick_limits();
    patient.dial_pause_min = 1h;
    patient.dial_pause_max = 1h;
    peer_server one{loop, 1, patient};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.network->set_peers({{server_id{2}, "127.0.0.1", port_without_listener(loop)}});
    REQUIRE(loop.await([&] { return one.with(two).refused_dials == 1; }));
    one.dial({&two});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
}

TEST_CASE("peer network: a refused dial is reported", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.dial({&two});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    two.kill();
    REQUIRE(loop.await([&] { return one.with(two).refused_dials >= 2; }));
    CHECK(one.with(two).losses.size() == 1);
    CHECK_THAT(one.status_of(2)->last_error, Catch::Contains("refused"));
}

TEST_CASE("peer network: a server that is away for a moment is no warning", "[net][peer]") {
    event_loop loop;
    const log_capture warnings{log_level::warning};
    peer_server two{loop, 2};
    net::peer_limits limits = quick_limits();
    SECTION("which a restart is") {
        peer_server one{loop, 1, limits};
        one.start();
        two.start();
        one.dial({&two});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        two.kill();
        REQUIRE(loop.await([&] { return one.with(two).refused_dials >= 2; }));
        two.start();
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        CHECK(warnings.count("") == 0);
    }
    SECTION("and one after a while") {
        limits.absence_patience = 20ms;
        peer_server one{loop, 1, limits};
        one.start();
        one.network->set_peers({{server_id{2}, "127.0.0.1", port_without_listener(loop)}});
        REQUIRE(loop.await([&] { return warnings.count("server not reached peer=2") == 1; }));
    }
}

TEST_CASE("peer network: a name that does not resolve is a complaint", "[net][peer]") {
    event_loop loop;
    const log_capture captured;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.network->set_peers({{server_id{3}, "no-such-host.invalid", 1}, two.endpoint()});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    REQUIRE(loop.await([&] { return captured.count("no-such-host.invalid:1") == 1; }));
    CHECK_THAT(one.status_of(3)->last_error, Catch::Contains("no-such-host.invalid:1"));
    CHECK(one.links[server_id{3}].refused_dials == 0);
}

TEST_CASE("peer network: a late answer of the resolver serves the next round", "[net][peer]") {
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.resolve_timeout = 0ms;
    const log_capture captured;
    // The resolver has a thread of its own, and now and then its answer is not late.
    while (captured.count("the name was not resolved in time") == 0) {
        peer_server one{loop, 1, limits};
        peer_server two{loop, 2};
        one.start();
        two.start();
        one.network->set_peers({{server_id{2}, "localhost", two.port()}});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
    }
}

TEST_CASE("peer network: one of several addresses is enough", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    peer_server three{loop, 3};
    one.start();
    two.start();
    three.start();
    // Nobody, then somebody else, then a name that leads there, perhaps among others.
    one.network->set_peers(
        {{server_id{2}, "127.0.0.1", port_without_listener(loop)},
         {server_id{2}, "127.0.0.1", three.port()},
         {server_id{2}, "localhost", two.port()}}
    );
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    CHECK(one.network->counters().refused_there == 1);
    CHECK(three.network->counters().refused_here == 1);
    CHECK(one.with(two).refused_dials == 0);
}
