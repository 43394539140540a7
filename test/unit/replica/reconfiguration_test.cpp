/// Who belongs to the ensemble, as clients see and change it (zab 5.1, zookeeper-protocol 7.5).
#include "server/core/zookeeper/tree/reserved.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using std::chrono::milliseconds;

namespace {

core::settings open_to_all() {
    core::settings made;
    made.reconfig_enabled = true;
    made.preparation.access.skip_acl = true;
    return made;
}

bytes line_of(std::uint32_t id, bool is_voter = true) {
    return "server." + std::to_string(id) + "=" + replica_ensemble::address_of(id, is_voter);
}

using text = std::optional<bytes_view>;

bytes reconfig_frame(
    std::int32_t xid, text joining, text leaving, std::int64_t version = -1, text members = {}
) {
    return request_frame(xid, opcode::reconfig, joining, leaving, members, version);
}

/// Three servers that serve.
struct three_servers : replica_ensemble {
    explicit three_servers(core::settings configured = open_to_all())
        : replica_ensemble(3, std::move(configured)) {
        for (const std::uint32_t id : {1U, 2U, 3U}) {
            start(id);
        }
        run_for(milliseconds{1000});
        REQUIRE(leader() != 0);
    }

    std::uint32_t follower() { return leader() == 1 ? 2 : 1; }

    replica_driver::connection open(std::uint32_t at) {
        const auto opened = (*this)[at].open();
        settle();
        return opened;
    }

    received_frame call(std::uint32_t at, replica_driver::connection from, bytes_view frame) {
        (*this)[at].send(from, frame);
        settle();
        REQUIRE_FALSE((*this)[at].log_of(from).frames.empty());
        return (*this)[at].log_of(from).take();
    }

    /// The text of /zookeeper/config at a server.
    bytes config(std::uint32_t at) {
        return bytes{
            (*this)[at].server().zookeeper().nodes().find(tree::config_path)->data.value_or("")};
    }
};

const bytes founders = line_of(1) + "\n" + line_of(2) + "\n" + line_of(3) + "\n";

} // namespace

TEST_CASE("config: it is there from the first epoch on", "[replica][reconfig]") {
    three_servers servers;
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        CHECK(servers.config(id) == founders + "version=100000000");
    }
    const stat shown = servers[1].server().zookeeper().nodes().find(tree::config_path)->to_stat();
    CHECK(shown.version == -1);
    CHECK(shown.mzxid == zxid{0x100000000});
}

TEST_CASE("config: it is the same after a restart", "[replica][reconfig]") {
    three_servers servers;
    const std::uint32_t at = servers.leader();
    servers.call(at, servers.open(at), reconfig_frame(1, line_of(4, false), {}));
    const bytes before = servers.config(at);
    const bool has_checkpoint = GENERATE(true, false);
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        if (has_checkpoint) {
            servers[id].server().request_checkpoint(servers[id].now());
            servers[id].settle();
        }
        servers.crash(id);
        servers.start(id);
    }
    servers.run_for(milliseconds{2000});
    REQUIRE(servers.leader() != 0);
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        CHECK(servers.config(id) == before);
        CHECK(servers[id].server().members_in_force().members.size() == 4);
    }
}

TEST_CASE(
    "reconfig: it is answered with the new members and their version", "[replica][reconfig]"
) {
    three_servers servers;
    const std::uint32_t at = GENERATE(true, false) ? servers.leader() : servers.follower();
    const auto client = servers.open(at);
    const auto watcher = servers.open(servers.follower());
    servers.call(
        servers.follower(), watcher, request_frame(1, opcode::get_data, tree::config_path, true)
    );

    const received_frame reply = servers.call(at, client, reconfig_frame(1, line_of(4, false), {}));

    CHECK(reply.header.error == errc::ok);
    const bytes expected = servers.config(1);
    CHECK(expected.starts_with(founders + line_of(4, false) + "\nversion=1"));
    bytes shown;
    jute::reader{reply.body}(shown);
    CHECK(shown == expected);
    CHECK(reply.stat_at_end().mzxid == reply.header.at);
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        CHECK(servers.config(id) == expected);
    }
    CHECK(
        servers[servers.follower()].log_of(watcher).take().event_text() ==
        "changed /zookeeper/config"
    );
}

TEST_CASE("reconfig: requests behind it keep their order", "[replica][reconfig]") {
    three_servers servers;
    const std::uint32_t at = servers.follower();
    const auto client = servers.open(at);
    servers[at].send(client, reconfig_frame(1, {}, "3"));
    servers[at].send(client, create_frame(2, "/a"));
    servers[at].send(client, request_frame(3, opcode::get_data, tree::config_path, false));
    servers.settle();
    zxid newest;
    for (const std::int32_t xid_expected : {1, 2, 3}) {
        const received_frame reply = servers[at].log_of(client).take();
        CHECK(reply.header.id == xid{xid_expected});
        CHECK(reply.header.error == errc::ok);
        CHECK(reply.header.at >= newest);
        newest = reply.header.at;
    }
}

TEST_CASE("reconfig: what is wrong is answered in its place", "[replica][reconfig]") {
    three_servers servers;
    const std::uint32_t at = GENERATE(true, false) ? servers.leader() : servers.follower();
    const auto client = servers.open(at);
    const auto answer = [&](const bytes& frame) {
        return servers.call(at, client, frame).header.error;
    };
    CHECK(answer(reconfig_frame(1, {}, "3", 5)) == errc::bad_version);
    CHECK(answer(reconfig_frame(2, "garbage", {})) == errc::bad_arguments);
    CHECK(answer(reconfig_frame(3, {}, "2,3")) == errc::bad_arguments);
    const bytes strangers = line_of(1) + "," + line_of(7) + "," + line_of(8);
    CHECK(answer(reconfig_frame(4, {}, {}, -1, strangers)) == errc::new_config_no_quorum);
    CHECK(answer(request_frame(5, opcode::reconfig, std::int32_t{0})) == errc::marshalling_error);
    CHECK(answer(reconfig_frame(6, line_of(999, false), {})) == errc::bad_arguments);
    CHECK(servers.config(1) == founders + "version=100000000");
}

TEST_CASE("reconfig: one at a time", "[replica][reconfig]") {
    three_servers servers;
    const std::uint32_t at = servers.leader();
    const auto first = servers.open(at);
    const auto second = servers.open(at);
    servers[at].send(first, reconfig_frame(1, line_of(4, false), {}));
    servers[at].send(second, reconfig_frame(1, line_of(5, false), {}));
    servers.settle();
    CHECK(servers[at].log_of(first).take().header.error == errc::ok);
    CHECK(servers[at].log_of(second).take().header.error == errc::reconfig_in_progress);
}

TEST_CASE("reconfig: only who may write the node may ask for it", "[replica][reconfig]") {
    core::settings closed = open_to_all();
    closed.preparation.access.skip_acl = false;
    three_servers servers{closed};
    const std::uint32_t at = servers.follower();
    const auto client = servers.open(at);
    CHECK(servers.call(at, client, reconfig_frame(1, {}, "3")).header.error == errc::no_auth);
    CHECK(
        servers.call(at, client, reconfig_frame(2, line_of(999, false), {})).header.error ==
        errc::no_auth
    );
    // Asked last, as in ZooKeeper.
    CHECK(servers.call(at, client, reconfig_frame(3, {}, "x")).header.error == errc::bad_arguments);
}

TEST_CASE("reconfig: it can be switched off", "[replica][reconfig]") {
    core::settings off = open_to_all();
    off.reconfig_enabled = false;
    three_servers servers{off};
    const std::uint32_t at = servers.follower();
    const auto client = servers.open(at);
    CHECK(
        servers.call(at, client, reconfig_frame(1, {}, "3")).header.error == errc::reconfig_disabled
    );
}

namespace {

/// Two of three servers serve, and the storage of the third is being admitted.
struct admitting_servers : replica_ensemble {
    admitting_servers() : replica_ensemble(3, open_to_all()) {
        start(1);
        start(2);
        REQUIRE(elect() != 0);
    }

    void begin_admission() {
        start(3);
        const std::uint32_t leading = leader();
        const auto is_admitting = [&] {
            return (*this)[leading].server().members().is_joint;
        };
        for (int step = 0; step < 10'000 && !is_admitting(); ++step) {
            if (!deliver_once()) {
                advance(milliseconds{10});
            }
        }
        REQUIRE(is_admitting());
    }
};

} // namespace

TEST_CASE("reconfig: it waits while a storage is admitted", "[replica][reconfig]") {
    admitting_servers servers;
    const std::uint32_t at = GENERATE(true, false) ? servers.leader() : 3 - servers.leader();
    const auto client = servers[at].open();
    servers.settle();
    servers.begin_admission();
    servers[at].send(client, reconfig_frame(1, {}, "3"));
    servers[at].send(client, create_frame(2, "/a"));
    servers.run_for(milliseconds{100});
    CHECK(servers[at].log_of(client).take().header.error == errc::ok);
    CHECK(servers[at].log_of(client).take().header.error == errc::ok);
}

// The leader stops if its requests are applied in another order than they have come.
TEST_CASE("reconfig: nothing of the leader's own overtakes one that waits", "[replica][reconfig]") {
    admitting_servers servers;
    replica_driver& leader = servers[servers.leader()];
    const auto client = leader.open();
    const auto other = leader.open();
    servers.settle();
    const session_id ended = leader.log_of(other).handshake->session;
    servers.begin_admission();
    leader.send(client, reconfig_frame(1, {}, "3"));
    const zxid logged = leader.server().current_ensemble_status().last_logged;
    CHECK(leader.server().zookeeper().end_session(ended, leader.now()));
    CHECK(leader.server().current_ensemble_status().last_logged == logged);
    servers.run_for(milliseconds{100});
    CHECK(leader.log_of(client).take().header.error == errc::ok);
    CHECK(leader.server().zookeeper().sessions().find(ended) == nullptr);
}

TEST_CASE("reconfig: the leader leaves and its client is answered", "[replica][reconfig]") {
    three_servers servers;
    const std::uint32_t leader = servers.leader();
    const auto client = servers.open(leader);
    servers[leader].send(client, reconfig_frame(1, {}, std::to_string(leader)));
    servers.run_for(milliseconds{2000});
    CHECK(servers[leader].log_of(client).take().header.error == errc::ok);
    CHECK(servers.leader() != leader);
    CHECK(servers.leader() != 0);
    CHECK(servers[leader].server().is_following());
    CHECK(servers[leader].server().zookeeper().mode() == std::string_view{"observer"});
    servers[leader].send(client, create_frame(2, "/a"));
    servers.settle();
    CHECK(servers[leader].log_of(client).take().header.error == errc::ok);
}

TEST_CASE(
    "reconfig: a change that the leader took along is asked for again", "[replica][reconfig]"
) {
    three_servers servers;
    const std::uint32_t leader = servers.leader();
    const std::uint32_t at = servers.follower();
    const auto client = servers.open(at);
    servers[at].send(client, reconfig_frame(1, line_of(4, false), {}));
    const bool leader_has_it = GENERATE(true, false);
    if (leader_has_it) {
        servers[at].settle();
        for (const auto& each : servers[at].take_peer_frames()) {
            static_cast<void>(servers[leader].server().on_peer_frame(
                server_id{at}, each.frame, servers[leader].now()
            ));
        }
        servers[leader].settle();
    }
    servers.crash(leader);
    servers.run_for(milliseconds{2500});
    REQUIRE(servers.leader() != 0);
    CHECK(servers[at].log_of(client).take().header.error == errc::ok);
    CHECK(servers[at].log_of(client).frames.empty());
    CHECK(servers[at].server().members_in_force().members.size() == 4);
}

TEST_CASE(
    "reconfig: a server that joins has no vote before it is a member", "[replica][reconfig]"
) {
    three_servers servers;
    servers.start(4);
    servers.run_for(milliseconds{1000});
    CHECK(servers[4].server().is_following());
    CHECK(servers[4].server().zookeeper().mode() == std::string_view{"observer"});
    CHECK(servers.config(4) == founders + "version=100000000");
    const std::uint32_t at = servers.follower();
    const auto client = servers.open(at);
    CHECK(servers.call(at, client, reconfig_frame(1, line_of(4), {})).header.error == errc::ok);
    servers.run_for(milliseconds{100});
    CHECK(servers[4].server().zookeeper().mode() == std::string_view{"follower"});
    // Three of four are enough.
    servers.crash(servers.leader());
    servers.run_for(milliseconds{3000});
    CHECK(servers.leader() != 0);
}

TEST_CASE("reconfig: it does not overtake a read of its connection", "[reconfig]") {
    three_servers servers;
    const std::uint32_t at = servers.leader();
    const auto client = servers.open(at);
    servers.checkpoint(at);
    servers[at].tables().is_on_disk = [](rows::table /*in*/, bytes_view /*key*/) {
        return true;
    };
    servers[at].send(client, create_frame(1, "/a"));
    servers[at].send(client, request_frame(2, opcode::get_children, bytes_view{"/"}, false));
    servers[at].send(client, reconfig_frame(3, line_of(4, false), std::nullopt));
    servers.settle();
    const auto& replies = servers[at].log_of(client).frames;
    REQUIRE(replies.size() == 1);

    servers[at].tables().is_on_disk = [](rows::table /*in*/, bytes_view /*key*/) {
        return false;
    };
    servers[at].server().on_rows_fetched(servers[at].now());
    servers.settle();

    REQUIRE(replies.size() == 3);
    CHECK(replies[2].header.error == errc::ok);
    CHECK(replies[1].header.at < replies[2].header.at);
}
