/// Sessions with ZooKeeper's passwords, in an ensemble whose members may not know them.
#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

namespace {

core::settings with_way_back() {
    core::settings made;
    made.keeps_way_back = true;
    return made;
}

bool opens_with_way_back(replica_ensemble& servers) {
    replica_driver& leader = servers[servers.leader()];
    const auto client = leader.open();
    servers.settle();
    const connect_outcome opened = leader.log_of(client).handshake.value();
    return opened.password == zookeeper::zookeeper_session_password(opened.session.value);
}

/// @return a follower
std::uint32_t start_three(replica_ensemble& servers) {
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        servers.start(id);
    }
    return servers.elect() % 3 + 1;
}

} // namespace

TEST_CASE("way back: it waits for a member of the first release", "[replica][takeover]") {
    replica_ensemble servers{3, with_way_back()};
    const std::uint32_t follower = start_three(servers);
    replica_driver& leader = servers[servers.leader()];
    leader.server().on_link_up(server_id{follower}, leader.now(), replica::peer_version_min);

    CHECK_FALSE(opens_with_way_back(servers));
    CHECK(leader.server().peer_version_needed() == replica::peer_version_min);

    leader.server().on_link_up(server_id{follower}, leader.now());
    CHECK(opens_with_way_back(servers));
    CHECK(leader.server().peer_version_needed() > replica::peer_version_min);
}

TEST_CASE("way back: only its first session needs every member", "[replica][takeover]") {
    replica_ensemble servers{3, with_way_back()};
    const std::uint32_t follower = start_three(servers);
    servers.crash(follower);
    CHECK_FALSE(opens_with_way_back(servers));

    servers.start(follower);
    servers.elect();
    CHECK(opens_with_way_back(servers));

    servers.crash(follower);
    CHECK(opens_with_way_back(servers));
}

TEST_CASE("way back: after a takeover an absent member is not awaited", "[replica][takeover]") {
    core::settings configured = with_way_back();
    configured.bootstraps_at_once = true;
    replica_ensemble servers{3, configured};
    servers.crash(start_three(servers));
    CHECK(opens_with_way_back(servers));
}

TEST_CASE("way back: its first session saves the newer format", "[replica][takeover]") {
    replica_disk disk;
    replica_driver server{disk, with_way_back()};
    server.open();
    CHECK(server.server().etcd().keys().is_active());
    CHECK(server.server().newest_checkpoint().at == server.server().last_applied());
}

} // namespace conclave::test
