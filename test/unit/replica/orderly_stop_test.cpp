/// A server that stops or hands over on purpose leaves no write in doubt.
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

namespace {

/// The xids of all replies that a connection has received.
std::vector<std::int32_t> answered_xids(const frame_log& of) {
    std::vector<std::int32_t> ids;
    ids.reserve(of.frames.size());
    for (const received_frame& each : of.frames) {
        ids.push_back(each.header.id.value);
    }
    return ids;
}

std::uint32_t start_and_elect(replica_ensemble& servers) {
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        servers.start(id);
    }
    return servers.elect();
}

} // namespace

TEST_CASE(
    "orderly stop: accepted writes are answered and no other is executed", "[replica][stop]"
) {
    replica_disk disk;
    replica_driver server{disk};
    const auto client = server.open();
    server.hold_log = true;
    server.send(client, create_frame(1, "/first"));
    server.send(client, request_frame(2, opcode::exists, bytes_view{"/first"}, false));
    server.send(client, create_frame(3, "/second"));
    server.send(client, request_frame(4, opcode::sync, bytes_view{"/"}));
    server.send(client, create_frame(5, "/waiting"));

    server.server().begin_stop(server.now());
    server.send(client, create_frame(6, "/late"));
    server.settle();
    CHECK_FALSE(server.log_of(client).closed);
    server.hold_log = false;
    server.settle();

    CHECK(answered_xids(server.log_of(client)) == std::vector{1, 2, 3});
    CHECK(server.log_of(client).closed);
    CHECK_FALSE(server.server().zookeeper().nodes().find("/waiting"));
    CHECK_FALSE(server.server().zookeeper().nodes().find("/late"));
    CHECK(server.server().current_status(server.now()).outstanding == 0);
}

TEST_CASE("orderly stop: connections without a write are closed at once", "[replica][stop]") {
    replica_disk disk;
    replica_driver server{disk};
    const auto idle = server.open();
    const auto syncing = server.open();
    const auto without_session = server.connect();
    server.hold_log = true;
    server.send(server.open(), create_frame(1, "/a"));
    server.send(syncing, request_frame(1, opcode::sync, bytes_view{"/"}));

    server.server().begin_stop(server.now());
    server.settle();

    CHECK(server.log_of(idle).closed);
    CHECK(server.log_of(syncing).closed);
    CHECK(server.log_of(without_session).closed);
}

TEST_CASE("orderly stop: a leader or follower answers across the hand-over", "[replica][stop]") {
    replica_ensemble servers{3};
    const std::uint32_t leader = start_and_elect(servers);
    const std::uint32_t stopping = GENERATE(true, false) ? leader : leader % 3 + 1;
    replica_driver& server = servers[stopping];
    const auto client = server.open();
    servers.settle();
    server.send(client, create_frame(1, "/a"));

    server.server().begin_stop(server.now());
    servers.run_for(std::chrono::seconds{1});

    CHECK(answered_xids(server.log_of(client)) == std::vector{1});
    CHECK(server.log_of(client).closed);
    CHECK(servers.leader() != stopping);
}

TEST_CASE("orderly stop: a new leader that serves no clients answers first", "[replica][stop]") {
    core::settings configured;
    configured.leader_serves = false;
    replica_ensemble servers{3, configured};
    const std::uint32_t leader = start_and_elect(servers);
    const std::uint32_t next = leader % 3 + 1;
    const auto client = servers[next].open();
    servers.settle();

    REQUIRE(servers[leader].server().hand_over(server_id{next}, servers[leader].now()));
    servers[next].send(client, create_frame(1, "/a"));
    servers.run_for(std::chrono::seconds{1});

    REQUIRE(servers.leader() == next);
    CHECK(answered_xids(servers[next].log_of(client)) == std::vector{1});
    CHECK(servers[next].log_of(client).closed);
}

TEST_CASE("hand-over: a follower passes on only what the leader can do", "[replica][stop]") {
    replica_ensemble servers{3};
    const std::uint32_t leader = start_and_elect(servers);
    const std::uint32_t asked = leader % 3 + 1;
    const std::uint32_t down = asked % 3 + 1;
    servers.crash(down);
    servers.settle();
    const auto hand_over_to = [&](std::uint32_t id) {
        return servers[asked].server().hand_over(server_id{id}, servers[asked].now());
    };

    CHECK_FALSE(servers[asked].server().current_ensemble_status().has_older_leader);
    CHECK_FALSE(hand_over_to(down));
    CHECK_FALSE(hand_over_to(leader));
    REQUIRE(hand_over_to(asked));
    servers.run_for(std::chrono::seconds{1});
    CHECK(servers.leader() == asked);
}

TEST_CASE("hand-over: a follower does not ask a leader of an older release", "[replica][stop]") {
    replica_ensemble servers{3};
    const std::uint32_t leader = start_and_elect(servers);
    auto& follower = servers[leader % 3 + 1];
    follower.server().on_link_up(server_id{leader}, follower.now(), replica::peer_version_min);

    CHECK(follower.server().current_ensemble_status().has_older_leader);
    CHECK_FALSE(follower.server().hand_over(server_id{}, follower.now()));
}

} // namespace conclave::test
