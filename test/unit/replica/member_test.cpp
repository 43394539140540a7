/// What being one of several changes for clients, and at the start.
#include "test/support/log_capture.hpp"
#include "test/support/peer_messages.hpp"
#include "test/unit/replica/one_of_several.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;

namespace {

using std::chrono::milliseconds;

/// Decides alone, although it is not alone.
zab::membership with_an_observer() {
    return members(2, false);
}

replica_driver::connection connect_ahead(replica_driver& server, std::int64_t by) {
    const auto client = server.connect();
    const zxid seen{server.server().last_applied().value + by};
    server.send(client, connect_frame(8000, {}, {}, seen));
    server.settle();
    return client;
}

} // namespace

TEST_CASE("member: a client that has seen a little more is held until it is here", "[handshake]") {
    replica_disk disk;
    replica_driver server{disk, settings_of(with_an_observer())};
    const auto writer = server.open();
    const auto client = connect_ahead(server, 2);
    server.send(client, create_frame(1, "/behind-the-handshake"));
    server.settle();
    CHECK_FALSE(server.log_of(client).handshake);
    CHECK_FALSE(server.log_of(client).closed);
    server.call(writer, create_frame(1, "/a"));
    CHECK_FALSE(server.log_of(client).handshake);
    server.call(writer, create_frame(2, "/b"));
    REQUIRE(server.log_of(client).handshake);
    CHECK(server.log_of(client).take().header.error == errc::ok);
}

TEST_CASE("member: a client that has seen too much is refused after a moment", "[handshake]") {
    replica_disk disk;
    replica_driver server{disk, settings_of(with_an_observer())};
    const auto client = connect_ahead(server, 1);
    CHECK(server.server().next_deadline() <= server.now().monotonic + milliseconds{500});
    server.advance(milliseconds{499});
    CHECK_FALSE(server.log_of(client).closed);
    server.advance(milliseconds{1});
    CHECK(server.log_of(client).closed);
    CHECK_FALSE(server.log_of(client).handshake);
}

TEST_CASE("member: a leader that is to serve nobody closes connections", "[leader-serves]") {
    replica_disk disk;
    core::settings configured = settings_of(with_an_observer());
    configured.leader_serves = false;
    replica_driver server{disk, configured};
    REQUIRE(server.server().is_leading());
    CHECK_FALSE(server.server().zookeeper().serves_clients());
    const auto client = server.open();
    CHECK(server.log_of(client).closed);
    CHECK_FALSE(server.log_of(client).handshake);
}

TEST_CASE("member: a server alone serves even if leaders are not to", "[leader-serves]") {
    replica_disk disk;
    core::settings configured;
    configured.leader_serves = false;
    replica_driver server{disk, configured};
    CHECK(server.log_of(server.open()).handshake);
}

TEST_CASE("member: the data directory of another member is not started on", "[identity]") {
    replica_disk disk = founded(members(3, true));
    core::settings configured = settings_of(members(3, true));
    configured.self = server_id{3};
    CHECK_THROWS_WITH(
        (replica_driver{disk, configured}),
        Catch::Contains("the data directory belongs to server 1 of the ensemble, but this server "
                        "has the id 3")
    );
}

TEST_CASE("member: data of a server that ran alone continues under another id", "[identity]") {
    replica_disk disk;
    core::settings configured;
    configured.storage = own_storage;
    {
        replica_driver first{disk, configured};
        first.call(first.open(), create_frame(1, "/precious"));
    }
    configured.self = server_id{2};
    const bool has_restarted = GENERATE(false, true);
    if (has_restarted) {
        replica_driver again{disk, configured};
    }
    replica_driver server{disk, configured};
    CHECK(server.server().is_serving());
    CHECK(server.server().zookeeper().nodes().find("/precious"));
    CHECK(server.server().members_in_force().members.front().id == server_id{2});
}

TEST_CASE("member: a server that still votes alone warns the operator", "[identity]") {
    replica_disk disk;
    core::settings configured;
    configured.storage = own_storage;
    { const replica_driver alone{disk, configured}; }
    configured.ensemble = members(3, true);
    const log_capture logged;
    replica_driver server{disk, configured};
    const auto warnings_after = [&](int second_count) {
        for (int count = 0; count < second_count; ++count) {
            server.advance(milliseconds{1000});
        }
        return log_capture::count("are not in force yet voters=1");
    };
    CHECK(warnings_after(25) == 0);
    CHECK(warnings_after(60) == 1);
}

TEST_CASE("member: what a connection may do whose client has moved", "[sessions]") {
    replica_disk disk;
    replica_driver server{disk, settings_of(with_an_observer())};
    const auto left = server.open();
    const session_id session = server.log_of(left).handshake->session;
    const epoch now = server.server().last_applied().in_epoch();
    const test::peer_message moved = zookeeper::revalidate_message{now, session, 7, 8000};
    REQUIRE(
        server.server().on_peer_frame(server_id{2}, test::encode_peer_message(moved), server.now())
    );
    server.settle();
    SECTION("it reads") {
        const bytes read = request_frame(1, opcode::exists, bytes_view{"/"}, false);
        CHECK(server.call(left, read).header.error == errc::ok);
    }
    SECTION("it does not write") {
        server.send(left, create_frame(1, "/a"));
        server.settle();
        CHECK(server.log_of(left).frames.empty());
        CHECK(server.log_of(left).closed);
        CHECK(server.server().zookeeper().sessions().find(session) != nullptr);
    }
    SECTION("it ends the session") {
        const bytes close = request_frame(1, opcode::close_session);
        CHECK(server.call(left, close).header.error == errc::ok);
        CHECK(server.log_of(left).closed);
        CHECK(server.server().zookeeper().sessions().find(session) == nullptr);
    }
}
