/// Leadership follows measured progress (zab 2.12).
#include "test/unit/zab/ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::zab::sick_servers_test {

using namespace std::chrono_literals;
using test::ensemble;
using test::ensemble_options;
using test::voters;

namespace {

/// Each listed disk takes its time for a sync, which covers the writes from before it began.
void run_with_slow_disks(
    ensemble& servers,
    const std::map<std::uint32_t, std::chrono::milliseconds>& sync_times,
    std::chrono::milliseconds duration
) {
    std::map<std::uint32_t, std::pair<std::chrono::milliseconds, std::size_t>> syncs;
    for (auto now = 0ms; now < duration; now += 10ms) {
        for (const auto& [server, takes] : sync_times) {
            servers.hold_disk(server);
            auto& [ends, count] = syncs[server];
            for (; count > 0 && now >= ends; --count) {
                servers.persist(server);
            }
            if (count == 0) {
                syncs[server] = {now + takes, servers.unwritten(server)};
            }
        }
        const std::uint32_t leader = servers.leader();
        if (now % 200ms == 0ms && leader != 0 && servers[leader].can_propose()) {
            servers.propose(leader, "load");
        }
        servers.run_for(10ms);
    }
}

} // namespace

TEST_CASE("2.12: a leader whose disk hangs hands over after two seconds", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.hold_disk(1);
    servers.write("one");
    servers.run_for(1900ms);
    CHECK(servers.leader() == 1);
    servers.run_for(300ms);
    CHECK(servers.leader() > 1);
    CHECK(servers[1].own_pace() == pace::stalled);
    servers.release_disk(1);
    CHECK(servers.agree().empty());
    CHECK(servers[1].own_pace() == pace::keeps_up);
}

TEST_CASE("2.12: a slow leader hands over once, and then ranks last", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    const epoch first = servers[1].current_epoch();
    run_with_slow_disks(servers, {{1, 600ms}}, 60s);
    REQUIRE(servers.leader() > 1);
    CHECK(servers[1].current_epoch().value == first.value + 1);
    servers.persist(1);
    REQUIRE(servers[1].own_pace() == pace::slow);
    servers.crash(servers.leader());
    run_with_slow_disks(servers, {{1, 600ms}}, 4s);
    CHECK(servers.leader() > 1);
}

TEST_CASE("2.12: no candidate counts on a slow disk with a backlog", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    const epoch first = servers[1].current_epoch();
    servers.hold_disk(3);
    servers.write("one");
    servers.run_for(3s);
    servers.hold(1, 2);
    servers.write("two");
    servers.crash(1);
    servers.run_for(5s);
    CHECK(servers[2].promised().to == first);
    servers.release_disk(3);
    CHECK(servers.elect().empty());
    CHECK(servers.leader() == 3);
}

TEST_CASE("2.12: equally slow disks cause no election", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    const epoch first = servers[1].current_epoch();
    const std::chrono::milliseconds takes = GENERATE(600ms, 3000ms, 12'000ms);
    run_with_slow_disks(servers, {{1, takes + 70ms}, {2, takes}, {3, takes}}, 120s);
    CHECK(servers[1].current_epoch() == first);
}

TEST_CASE("2.12: a majority elects a leader however slow its disks are", "[zab][election]") {
    const std::chrono::milliseconds one = GENERATE(10ms, 800ms, 5000ms, 20'000ms);
    const std::chrono::milliseconds other = GENERATE(10ms, 800ms, 5000ms, 20'000ms);
    CAPTURE(one.count(), other.count());
    ensemble servers{voters(3)};
    servers.begin();
    servers.crash(1);
    run_with_slow_disks(servers, {{2, one}, {3, other}}, 1s + 12 * std::max(one, other));
    CHECK(servers.leader() != 0);
}

TEST_CASE("2.12: servers that give up on a hung candidate split no votes", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.transfer(1, 3);
    run_with_slow_disks(servers, {{1, 1800ms}, {2, 1800ms}}, 20s);
    REQUIRE(servers.leader() == 3);
    const epoch led = servers[3].current_epoch();
    for (const std::uint32_t server : {1U, 2U}) { // so that both can win
        while (servers.unwritten(server) > 0) {
            servers.persist(server);
        }
    }
    servers.run_for(100ms);
    servers.restart(3, servers.unwritten(3));
    run_with_slow_disks(servers, {{1, 1800ms}, {2, 1800ms}, {3, 1h}}, 18s);
    REQUIRE(servers.leader() != 0);
    CHECK(servers[servers.leader()].current_epoch().value == led.value + 1);
}

TEST_CASE("2.12: a follower that is writing its vote keeps its leader", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.hold_disk(3);
    servers.transfer(1, 2);
    REQUIRE(servers.run_until([&] { return servers[3].leader() == server_id{2}; }, 3s));
    const epoch led = servers[2].current_epoch();
    REQUIRE(servers[3].durable_promise() < led);
    servers.isolate(1);
    servers.run_for(4s);
    CHECK(servers[2].current_epoch() == led);
    servers.release_disk(3);
    const zxid written = servers.propose(2, "one");
    CHECK(servers.run_until([&] { return servers[2].committed() >= written; }, 500ms));
}

TEST_CASE("2.12: a deposed leader ranks last despite its longer log", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.isolate(1);
    servers.propose(1, "in doubt");
    REQUIRE(servers.run_until([&] { return servers[2].leader() == server_id{}; }, 2s));
    servers.heal();
    REQUIRE(servers.elect().empty());
    CHECK(servers.leader() != 1);
}

TEST_CASE("2.12: a leader that is deposed again makes way for a while", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    // Afterwards only server 1 can win, so it leads again as soon as it campaigns.
    const auto depose = [&] {
        servers.isolate(1);
        servers.isolate(2);
        servers.propose(1, "in doubt");
        REQUIRE(servers.run_until([&] { return servers[1].leader() == server_id{}; }, 2s));
        servers.heal();
        servers.disconnect(2, 3);
    };
    const auto leads = [&] {
        return servers.leader() == 1;
    };
    depose();
    REQUIRE(servers.run_until(leads, 3s));
    depose();
    CHECK_FALSE(servers.run_until(leads, 3s));
    SECTION("until the others have had their time") {
        CHECK(servers.run_until(leads, 8s));
    }
    SECTION("unless they are no quorum") {
        servers.crash(3);
        CHECK(servers.run_until(leads, 2s));
    }
}

TEST_CASE("2.12: a follower on a full link gets no news of each commit", "[zab]") {
    ensemble_options options;
    options.limits.window_count = 1;
    ensemble servers{voters(3), options};
    servers.begin();
    servers.hold(1, 3);
    for (int count = 0; count < 20; ++count) {
        servers.write("load");
    }
    CHECK(servers.waiting(1, 3) == 2); // the first entry, and its commit
}

TEST_CASE("2.12: a follower leaves a leader that commits nothing", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.hold_disk(1);
    std::uint32_t expected = 2;
    SECTION("if another voter looks for a leader") {
        servers.disconnect(1, 3);
    }
    SECTION("but stays if there is no better majority") {
        servers.crash(3);
        expected = 1;
    }
    servers.write("one");
    servers.run_for(5s);
    CHECK(servers.leader() == expected);
}

TEST_CASE("2.12: a leader that makes way does not win over its first new link", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.disconnect(1, 2, link_loss::refused);
    servers.disconnect(1, 3);
    servers.propose(1, "backlog");
    servers.make_way(1);
    servers.hold(3, 2); // so server 2 cannot campaign yet
    servers.connect(1, 2);
    servers.run_for(1500ms);
    CHECK(servers.leader() == 0);
    servers.release(3, 2);
    servers.connect(1, 3);
    servers.run_for(3s);
    CHECK(servers.leader() > 1);
}

} // namespace conclave::zab::sick_servers_test
