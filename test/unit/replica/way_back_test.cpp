/// Sessions with ZooKeeper's passwords.
#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test {

TEST_CASE("way back: a session gets it although a member is away", "[replica][takeover]") {
    core::settings configured;
    configured.keeps_way_back = true;
    replica_ensemble servers{3, configured};
    servers.start(1);
    servers.start(2);
    replica_driver& leader = servers[servers.elect()];
    const auto client = leader.open();
    servers.settle();
    const connect_outcome opened = leader.log_of(client).handshake.value();
    CHECK(opened.password == zookeeper::zookeeper_session_password(opened.session.value));
}

} // namespace conclave::test
