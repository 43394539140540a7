/// The order of a session's requests across its connections.
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

namespace {

/// Resumes the session and asks whether /a exists, without waiting for anything.
zookeeper::connection_id resume_and_ask(replica_driver& at, const connect_outcome& session) {
    const auto made = at.connect();
    at.send(made, connect_frame(10'000, session.session, session.password));
    at.send(made, request_frame(2, opcode::exists, bytes_view{"/a"}, false));
    return made;
}

/// Three servers with a leader.
struct elected_trio {
    elected_trio() {
        for (const std::uint32_t id : {1U, 2U, 3U}) {
            servers.start(id);
        }
        leader = servers.elect();
        REQUIRE(leader != 0);
    }

    /// 0 is the leader, 1 and 2 are the followers.
    [[nodiscard]] std::uint32_t id_of(std::uint32_t place) const {
        return (leader - 1 + place) % 3 + 1;
    }

    replica_driver& operator[](std::uint32_t place) { return servers[id_of(place)]; }

    void hold_logs(bool are_held) {
        for (const std::uint32_t id : {1U, 2U, 3U}) {
            servers[id].hold_log = are_held;
        }
    }

    replica_ensemble servers{3};
    std::uint32_t leader = 0;
};

} // namespace

TEST_CASE("resumption: a read waits for the write of the last connection", "[replica][session]") {
    replica_disk disk;
    replica_driver server{disk};
    const auto first = server.open();
    server.hold_log = true;
    server.send(first, create_frame(1, "/a"));

    const auto second = resume_and_ask(server, *server.log_of(first).handshake);
    server.settle();
    CHECK(server.log_of(second).handshake);
    CHECK(server.log_of(second).frames.empty());

    server.hold_log = false;
    server.settle();
    REQUIRE(server.log_of(second).frames.size() == 1);
    CHECK(server.log_of(second).take().header.error == errc::ok);
    CHECK(server.server().current_status(server.now()).outstanding == 0);
}

TEST_CASE("resumption: a standalone server writes nothing for it", "[replica][session]") {
    replica_disk disk;
    replica_driver server{disk};
    const auto first = server.open();
    const zxid before = server.server().last_applied();

    const auto second = resume_and_ask(server, *server.log_of(first).handshake);
    server.settle();

    CHECK(server.log_of(second).take().header.at == before);
}

TEST_CASE("resumption: a follower may ask before its new leader serves", "[replica][session]") {
    elected_trio trio;
    const auto first = trio[0].open();
    trio.servers.settle();
    REQUIRE(trio[0].server().hand_over(server_id{trio.id_of(1)}, trio[0].now()));
    while (trio[1].server().current_ensemble_status().role != zab::role::leading_syncing) {
        REQUIRE(trio.servers.deliver_once());
    }
    trio[1].hold_log = true;
    trio.servers.run_for(std::chrono::milliseconds{200});
    REQUIRE(trio[2].server().is_serving());
    REQUIRE_FALSE(trio[1].server().is_serving());

    const auto second = resume_and_ask(trio[2], *trio[0].log_of(first).handshake);
    trio.servers.settle();
    trio[1].hold_log = false;
    trio.servers.settle();

    REQUIRE(trio[2].log_of(second).frames.size() == 1);
    CHECK(trio[2].log_of(second).take().header.error == errc::no_node);
}

TEST_CASE("resumption: a follower asks again when it rejoins its leader", "[replica][session]") {
    elected_trio trio;
    const auto first = trio[0].open();
    trio.servers.settle();
    const auto second = resume_and_ask(trio[1], *trio[0].log_of(first).handshake);
    trio[1].settle();
    REQUIRE_FALSE(trio[1].take_peer_frames().empty());

    for (const std::uint32_t place : {0U, 1U}) {
        const server_id other{trio.id_of(1 - place)};
        trio[place].server().on_link_down(other, zab::link_loss::refused, trio[place].now());
        trio[place].server().on_link_up(other, trio[place].now());
    }
    REQUIRE(trio.servers.elect() == trio.leader);

    REQUIRE(trio[1].log_of(second).frames.size() == 1);
    CHECK(trio[1].log_of(second).take().header.error == errc::no_node);
}

TEST_CASE("resumption: a read on any member sees the proposed write", "[replica][session]") {
    const std::uint32_t from = GENERATE(0U, 1U);
    const std::uint32_t to = GENERATE(0U, 1U, 2U);
    const bool is_disk_full = GENERATE(false, true);
    if (is_disk_full && to == 0) {
        return; // a leader with a full disk hands over
    }
    elected_trio trio;
    const auto first = trio[from].open();
    trio.servers.settle();
    trio.hold_logs(true);
    trio[from].send(first, create_frame(1, "/a"));
    trio.servers.settle();
    if (is_disk_full) {
        trio[to].server().refuse_writes(true);
        trio[to].server().limit_log_room(0);
    }

    const auto second = resume_and_ask(trio[to], *trio[from].log_of(first).handshake);
    trio.servers.settle();
    CHECK(trio[to].log_of(second).frames.empty());

    trio.hold_logs(false);
    trio.servers.settle();
    REQUIRE(trio[to].log_of(second).frames.size() == 1);
    CHECK(trio[to].log_of(second).take().header.error == errc::ok);
}

TEST_CASE("resumption: a write that a read has missed never takes effect", "[replica][session]") {
    elected_trio trio;
    const auto first = trio[1].open();
    trio.servers.settle();
    trio[1].send(first, create_frame(1, "/a"));
    trio[1].settle();
    static_cast<void>(trio[1].take_peer_frames()); // the leader never gets it

    const auto second = resume_and_ask(trio[2], *trio[1].log_of(first).handshake);
    trio.servers.settle();
    REQUIRE(trio[2].log_of(second).take().header.error == errc::no_node);

    trio.servers.crash(trio.leader);
    REQUIRE(trio.servers.elect() != 0);
    CHECK_FALSE(trio[2].server().zookeeper().nodes().find("/a"));
    CHECK(trio[1].log_of(first).closed);
}

} // namespace conclave::test
