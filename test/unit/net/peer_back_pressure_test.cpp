#include "server/ports/net/peers/peer_network.hpp"
#include "test/unit/net/peer_fixture.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

TEST_CASE("peer network: a sender hears when there is room again", "[net][peer]") {
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.queue_soft_size = 1 << 20U;
    peer_server one{loop, 1, limits};
    peer_server two{loop, 2};
    one.start();
    two.start().dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    CHECK(one.send(two, "small"));
    REQUIRE(loop.await([&] { return two.with(one).frames.size() == 1; }));
    CHECK(one.with(two).writables == 0);
    const auto chunk = std::make_shared<const bytes>(limits.queue_soft_size, 'c');
    for (int count = 0; count < 10; ++count) {
        CHECK(one.send(two, {chunk}));
    }
    CHECK(one.network->queued_size(server_id{2}) > 10 * limits.queue_soft_size);
    REQUIRE(loop.await([&] { return one.with(two).writables == 1; }));
    CHECK(one.network->queued_size(server_id{2}) <= limits.queue_soft_size / 2);
    REQUIRE(loop.await([&] { return two.with(one).frames.size() == 11; }));
    CHECK(one.send(two, "small again"));
    REQUIRE(loop.await([&] { return two.with(one).frames.size() == 12; }));
    CHECK(one.with(two).writables == 1);
}

TEST_CASE("peer network: a peer that does not read is dropped", "[net][peer]") {
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.queue_size_max = 4 << 20U;
    peer_server two{loop, 2, limits};
    two.start();
    const hand_made_peer lazy = linked_with(loop, two);
    const server_id peer{1};
    const net::link_generation generation = two.links[peer].generation;
    const auto chunk = std::make_shared<const bytes>(1 << 16U, 'c');
    // The system takes a part of it, whenever it comes round.
    REQUIRE(loop.await([&] {
        bool is_taken = true;
        for (int count = 0; is_taken && count < 20; ++count) {
            is_taken = two.network->send(peer, generation, {chunk});
        }
        return !is_taken;
    }));
    CHECK(two.links[peer].is_up); // reported later
    CHECK_FALSE(two.network->send(peer, generation, frame_of("x")));
    REQUIRE(loop.await([&] { return !two.links[peer].is_up; }));
    CHECK(two.links[peer].losses == std::vector{net::link_loss::dropped});
    CHECK(two.network->counters().too_slow == 1);
    CHECK(chunk.use_count() == 1);
}

TEST_CASE("peer network: a vanished peer is noticed by the transport", "[net][peer]") {
    // On a loopback nobody vanishes, but a peer that acknowledges nothing because it does not read
    // looks the same once its buffers are full.
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.vanished_timeout = 1s;
    peer_server two{loop, 2, limits};
    two.start();
    const hand_made_peer stopped = linked_with(loop, two);
    const server_id peer{1};
    const auto chunk = std::make_shared<const bytes>(1 << 20U, 'c');
    for (int count = 0; count < 20; ++count) {
        REQUIRE(two.network->send(peer, two.links[peer].generation, {chunk}));
    }
    REQUIRE(loop.await([&] { return !two.links[peer].is_up; }));
    CHECK(two.links[peer].losses == std::vector{net::link_loss::timed_out});
}
