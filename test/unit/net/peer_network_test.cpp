#include "server/ports/net/peers/peer_network.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/net/peer_fixture.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

TEST_CASE("peer network: one dials and both have the link", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    const bool greater_dials = GENERATE(false, true);
    peer_server& dialing = greater_dials ? two : one;
    peer_server& dialed = greater_dials ? one : two;
    dialing.dial({&dialed});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    CHECK(dialing.status_of(dialed.settings.own.value)->link->is_dialed);
    CHECK_FALSE(dialed.status_of(dialing.settings.own.value)->link->is_dialed);
    CHECK(one.with(two).ups == 1);
    CHECK(two.with(one).ups == 1);
    CHECK(one.send(two, "to two"));
    CHECK(two.send(one, "to one"));
    REQUIRE(loop.await([&] {
        return two.with(one).frames.size() == 1 && one.with(two).frames.size() == 1;
    }));
    CHECK(two.with(one).frames.front() == "to two");
    CHECK(one.with(two).frames.front() == "to one");
}

TEST_CASE("peer network: a link on which nothing arrives is replaced", "[net][peer]") {
    event_loop loop;
    net::peer_limits impatient = quick_limits();
    impatient.silence_timeout = 50ms;
    peer_server one{loop, 1, impatient};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.react_to_up = [&](server_id, net::link_generation) {
        one.send(two, "no sign of life");
    };
    one.dial({&two});
    REQUIRE(loop.await([&] { return one.with(two).ups >= 2; }));
    CHECK(one.with(two).losses.front() == net::link_loss::timed_out);
}

TEST_CASE("peer network: when both dial at once exactly one connection stays", "[net][peer]") {
    event_loop loop;
    for (int round = 0; round < 30; ++round) {
        peer_server one{loop, 1};
        peer_server two{loop, 2};
        one.start();
        two.start();
        if (round % 2 == 0) {
            one.dial({&two});
            two.dial({&one});
        } else {
            two.dial({&one});
            one.dial({&two});
        }
        // What is sent at once must not be lost to a connection that loses.
        const auto greet = [](peer_server& self) {
            self.react_to_up = [&self](server_id peer, net::link_generation generation) {
                CHECK(self.network->send(peer, generation, frame_of("hello")));
            };
            self.react_to_frame =
                [&self](server_id peer, net::link_generation generation, bytes_view) {
                    if (self.links[peer].frames.size() < 20) {
                        self.network->send(peer, generation, frame_of("again"));
                    }
                };
        };
        greet(one);
        greet(two);
        REQUIRE(loop.await([&] {
            return one.with(two).frames.size() >= 20 && two.with(one).frames.size() >= 20;
        }));
        CHECK(are_linked(one, two));
        CHECK(one.with(two).ups == 1);
        CHECK(two.with(one).ups == 1);
        CHECK(one.network->counters().links == 1);
        CHECK(one.network->counters().refused_here + two.network->counters().refused_here == 0);
    }
}

TEST_CASE("peer network: a dial is given up once there is a link", "[net][peer]") {
    event_loop loop;
    net::tcp_acceptor silent{loop.context, {boost::asio::ip::address_v4::loopback(), 0}};
    peer_server one{loop, 1};
    net::peer_limits limits = quick_limits();
    peer_server two{loop, 2, limits};
    one.start();
    two.start();
    two.network->set_peers({{server_id{1}, "127.0.0.1", silent.local_endpoint().port()}});
    REQUIRE(loop.await([&] { return two.network->counters().dialed == 1; }));
    hand_made_peer dialed{loop, silent.accept()};
    CHECK(dialed.receive_message<net::peer_hello>().addressee == server_id{1});
    one.dial({&two});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    CHECK(dialed.is_closed());
    CHECK(two.network->counters().dialed == 1);
}

TEST_CASE("peer network: three servers have a link for each pair", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    peer_server three{loop, 3};
    const std::vector<peer_server*> all{&one, &two, &three};
    for (peer_server* each : all) {
        each->start();
    }
    for (peer_server* each : all) {
        each->dial({&one, &two, &three});
    }
    REQUIRE(loop.await([&] {
        return are_linked(one, two) && are_linked(one, three) && are_linked(two, three);
    }));
    // The pieces of a frame may go to several peers.
    const auto piece = std::make_shared<const bytes>(1000, 'e');
    CHECK(one.send(two, {std::make_shared<const bytes>("to 2: "), piece}));
    CHECK(one.send(three, {std::make_shared<const bytes>("to 3: "), piece, piece}));
    REQUIRE(loop.await([&] {
        return !two.with(one).frames.empty() && !three.with(one).frames.empty();
    }));
    CHECK(two.with(one).frames.front() == "to 2: " + *piece);
    CHECK(three.with(one).frames.front() == "to 3: " + *piece + *piece);
    for (peer_server* each : all) {
        CHECK(each->network->status().size() == 2);
        CHECK(each->network->counters().links == 2);
    }
}

TEST_CASE("peer network: frames arrive in order and intact", "[net][peer]") {
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.frame_size_max = 10 << 20U;
    peer_server one{loop, 1, limits};
    peer_server two{loop, 2, limits};
    one.start();
    two.start().dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    std::vector<bytes> sent;
    for (std::size_t count = 0; count < 500; ++count) {
        sent.emplace_back(1 + count * 37 % 5000, static_cast<char>(count));
    }
    bytes large(limits.frame_size_max, '\0');
    for (std::size_t at = 0; at < large.size(); ++at) {
        large[at] = static_cast<char>(at * 2654435761U >> 13U);
    }
    sent.push_back(large);
    sent.emplace_back("the last one");
    for (const bytes& each : sent) {
        REQUIRE(one.send(two, each));
    }
    REQUIRE(loop.await([&] { return two.with(one).frames.size() == sent.size(); }));
    CHECK(two.with(one).frames == sent);
    const net::peer_traffic out = one.status_of(2)->link->traffic;
    const net::peer_traffic in = two.status_of(1)->link->traffic;
    CHECK(out.frames_out == sent.size());
    CHECK(in.frames_in == sent.size());
    CHECK(out.octets_out == in.octets_in);
    CHECK(one.network->queued_size(server_id{2}) == 0);
}

TEST_CASE(
    "peer network: a frame that is too large costs the link and nothing else", "[net][peer]"
) {
    event_loop loop;
    net::peer_limits limits = quick_limits();
    limits.frame_size_max = 1000;
    peer_server one{loop, 1, limits};
    peer_server two{loop, 2, limits};
    one.start();
    two.start().dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    const net::link_generation before = one.with(two).generation;
    const log_capture captured;
    CHECK_FALSE(one.send(two, std::string(1001, 'x')));
    REQUIRE(loop.await([&] { return are_linked(one, two) && one.with(two).generation > before; }));
    CHECK(captured.await("1001 octets"));
    CHECK(one.send(two, std::string(1000, 'x')));
    REQUIRE(loop.await([&] { return !two.with(one).frames.empty(); }));
    CHECK(two.with(one).frames.front().size() == 1000);
}

TEST_CASE("peer network: a restarted server gets a new link and nothing old", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.dial({&two});
    two.dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    peer_server& victim = GENERATE(0, 1) == 0 ? one : two;
    peer_server& witness = &victim == &one ? two : one;
    const net::link_generation before = witness.with(victim).generation;
    CHECK(victim.send(witness, "the last words"));
    CHECK(witness.send(victim, "never read"));
    victim.kill();
    REQUIRE(loop.await([&] { return witness.with(victim).losses.size() == 1; }));
    const net::link_loss how = witness.with(victim).losses.front();
    CHECK((how == net::link_loss::closed || how == net::link_loss::reset));
    CHECK_FALSE(witness.network->send(victim.settings.own, before, frame_of("too late")));
    victim.start().dial({&witness});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    CHECK(witness.with(victim).generation > before);
    CHECK_FALSE(witness.network->send(victim.settings.own, before, frame_of("too late")));
    CHECK(witness.send(victim, "in time"));
    REQUIRE(loop.await([&] { return !victim.with(witness).frames.empty(); }));
    CHECK(victim.with(witness).frames == std::vector<bytes>{"in time"});
    CHECK(witness.with(victim).frames.empty());
}

TEST_CASE("peer network: a restarted server takes the place of itself", "[net][peer]") {
    // The earlier incarnation has vanished without a word: its connection is still open.
    event_loop loop;
    const bool is_greater = GENERATE(false, true);
    const std::uint32_t id = is_greater ? 3 : 1;
    peer_server two{loop, 2};
    two.start();
    peer_server earlier{loop, id};
    earlier.start().dial({&two});
    REQUIRE(loop.await([&] { return are_linked(earlier, two); }));
    const net::link_generation before = two.with(earlier).generation;
    peer_server later{loop, id};
    later.settings.boot = 999;
    later.start().dial({&two});
    REQUIRE(loop.await([&] { return two.with(later).ups == 2 && are_linked(later, two); }));
    CHECK(two.with(later).losses == std::vector{net::link_loss::replaced});
    CHECK(two.with(later).generation > before);
    CHECK(two.status_of(id)->link->boot == 1000);
}

TEST_CASE("peer network: a link that only one side still knows is replaced", "[net][peer]") {
    // A connection that the other side has lost without this one hearing of it: played by hand,
    // because a loopback always tells.
    event_loop loop;
    peer_server two{loop, 2};
    two.start();
    hand_made_peer before{loop, two.port()};
    before.send(hello_of(1, 2));
    CHECK(before.receive_message<net::peer_hello>().server == server_id{2});
    before.send(net::peer_ready{});
    const std::uint64_t number = before.receive_message<net::peer_open>().link_number;
    REQUIRE(loop.await([&] { return two.links[server_id{1}].is_up; }));
    net::peer_hello again = hello_of(1, 2);
    SECTION("it is kept while the other side does not say that it is lost") {
        hand_made_peer after{loop, two.port()};
        after.send(again);
        CHECK(after.receive_message<net::peer_refusal>().code == net::refusal_code::already_linked);
        CHECK(after.is_closed());
        CHECK(two.links[server_id{1}].ups == 1);
        CHECK(two.network->counters().refused_here == 0);
    }
    SECTION("and replaced when it does") {
        again.lost_link = number;
        hand_made_peer after{loop, two.port()};
        after.send(again);
        static_cast<void>(after.receive_message<net::peer_hello>());
        after.send(net::peer_ready{});
        CHECK(after.receive_message<net::peer_open>().link_number != number);
        REQUIRE(loop.await([&] { return two.links[server_id{1}].ups == 2; }));
        CHECK(two.links[server_id{1}].losses == std::vector{net::link_loss::replaced});
        CHECK(before.is_closed());
        // What the old connection still had to say is not heard.
        after.send(on_the_wire("heard"));
        REQUIRE(loop.await([&] { return !two.links[server_id{1}].frames.empty(); }));
        CHECK(two.links[server_id{1}].frames == std::vector<bytes>{"heard"});
    }
}

TEST_CASE("peer network: only a server that is dialed or expected may dial in", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    one.start();
    peer_server first{loop, 7};
    peer_server second{loop, 8};
    first.start().dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, first); }));
    CHECK(one.status_of(7)->endpoints.empty());
    one.expected_hosts.clear();
    const log_capture captured;
    second.start().dial({&one});
    REQUIRE(loop.await([&] {
        return second.network->counters().refused_here + second.network->counters().refused_there >=
               3;
    }));
    CHECK_FALSE(one.is_linked(second));
    CHECK(captured.count("server refused peer=8") == 1);
    CHECK(captured.count("refused by server peer=1") == 1);
    CHECK_THAT(second.status_of(1)->last_error, Catch::Contains("server 8 gets no data"));
    one.dial({&second});
    REQUIRE(loop.await([&] { return are_linked(one, second); }));
    CHECK(are_linked(one, first));
}

TEST_CASE("peer network: everything may be called from within a call", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    SECTION("stop when a link comes up") {
        one.react_to_up = [&](server_id, net::link_generation) {
            one.network->stop();
        };
        one.dial({&two});
        REQUIRE(loop.await([&] { return !two.with(one).losses.empty(); }));
        CHECK(one.with(two).losses.empty());
    }
    SECTION("stop when a frame comes in") {
        one.react_to_frame = [&](server_id, net::link_generation, bytes_view) {
            one.network->stop();
        };
        one.dial({&two});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        CHECK(two.send(one, "first"));
        CHECK(two.send(one, "second"));
        REQUIRE(loop.await([&] { return !two.with(one).losses.empty(); }));
        CHECK(one.with(two).frames == std::vector<bytes>{"first"});
    }
    SECTION("drop when a frame comes in") {
        one.react_to_frame = [&](server_id peer, net::link_generation generation, bytes_view) {
            one.network->drop(peer, generation, "bad message");
        };
        one.dial({&two});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        CHECK(two.send(one, "first"));
        CHECK(two.send(one, "second"));
        REQUIRE(loop.await([&] { return one.with(two).ups == 2; }));
        CHECK(one.with(two).frames.empty());
        CHECK(one.with(two).losses == std::vector{net::link_loss::dropped});
    }
    SECTION("stop when a link is replaced") {
        two.dial({&one});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        one.react_to_down = [&](server_id) {
            one.network->stop();
        };
        peer_server later{loop, 2};
        later.settings.boot = 999;
        later.start().dial({&one});
        REQUIRE(loop.await([&] { return one.with(two).losses.size() == 1; }));
        CHECK(one.with(two).ups == 1);
    }
    SECTION("new peers when a link comes up") {
        one.react_to_up = [&](server_id, net::link_generation) {
            one.network->set_peers({});
        };
        one.dial({&two});
        REQUIRE(loop.await([&] { return are_linked(one, two); }));
        CHECK(one.network->status().size() == 1);
    }
}

TEST_CASE("peer network: once a cluster is known others are sent away", "[net][peer]") {
    event_loop loop;
    peer_server one{loop, 1};
    peer_server two{loop, 2};
    one.start();
    two.start();
    one.network->set_cluster(id_of(0xaa));
    two.dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, two); }));
    two.network->set_cluster(id_of(0xaa));
    CHECK(two.is_linked(one));
    peer_server three{loop, 3};
    three.start().dial({&one});
    REQUIRE(loop.await([&] { return are_linked(one, three); }));
    const log_capture captured;
    three.network->set_cluster(id_of(0xbb));
    REQUIRE(loop.await([&] { return three.with(one).losses.size() == 1; }));
    REQUIRE(loop.await([&] { return three.network->counters().refused_there >= 2; }));
    CHECK(captured.count("refused by server peer=1") == 1);
    CHECK(three.with(one).ups == 1);
    CHECK(are_linked(one, two));
}
