#include "server/ports/admin/api/leadership.hpp"
#include "server/ports/admin/api/leadership_log.hpp"
#include "test/support/log_capture.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

using namespace conclave;
using namespace conclave::admin;

namespace {

/// Server 1 of three, without a leader, linked with nobody.
leadership_facts lonely() {
    leadership_facts facts;
    facts.ensemble.self = server_id{1};
    facts.ensemble.membership_version = zxid{epoch{1}, 0};
    facts.ensemble.leaderless_ms = 4000;
    for (std::uint32_t id = 1; id <= 3; ++id) {
        replica::member_status& member = facts.ensemble.members.emplace_back();
        member.id = server_id{id};
        member.address = "10.0.0." + std::to_string(id) + ":2888";
        if (id != 1) {
            facts.election.peers.emplace_back().id = server_id{id};
            facts.links.emplace_back().id = server_id{id};
        }
    }
    return facts;
}

zab::peer_view& connect(leadership_facts& facts, std::size_t index) {
    zab::peer_view& peer = facts.election.peers[index];
    peer.is_linked = true;
    peer.status.emplace();
    facts.links[index].is_up = true;
    return peer;
}

} // namespace

TEST_CASE("leadership: with a leader there is nothing to explain", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.ensemble.leader = server_id{2};
    facts.ensemble.current_epoch = epoch{7};
    CHECK(reasons_for_no_leader(facts).empty());
    const auto told = leadership_json(facts);
    CHECK(told["answer"] == "there is a leader: server 2 in epoch 7");
    CHECK(told["leader_id"] == 2);
}

TEST_CASE("leadership: a witness names the voters that it waits for", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.is_witness = true;
    CHECK(reasons_for_no_leader(facts).front() == witness_text);

    facts.ensemble.leader = server_id{2};
    facts.ensemble.role = zab::role::following_syncing;
    connect(facts, 0);
    const auto reasons = reasons_for_no_leader(facts);
    REQUIRE(reasons.size() == 2);
    CHECK(reasons[0] == witness_text);
    CHECK_THAT(reasons[1], Catch::StartsWith("server 3 (10.0.0.3:2888) cannot be reached"));
}

TEST_CASE("leadership: a leader that is a witness is named as one", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.ensemble.leader = server_id{2};
    facts.contacts[server_id{2}].is_linked = true;
    facts.contacts[server_id{2}].last.is_witness = true;
    CHECK_THAT(reasons_for_no_leader(facts).at(0), Catch::Contains("has a damaged checkpoint"));
}

TEST_CASE("leadership: an elected leader names the voters that it waits for", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.ensemble.leader = server_id{1};
    facts.ensemble.role = zab::role::leading_syncing;
    facts.ensemble.last_logged = zxid{epoch{2}, 0};
    facts.ensemble.leaderless_ms = 10'000;
    connect(facts, 1);
    facts.contacts[server_id{3}].last.logged = zxid{};

    const auto reasons = reasons_for_no_leader(facts);
    REQUIRE(reasons.size() == 3);
    CHECK(reasons[1] == "server 2 (10.0.0.2:2888) cannot be reached: no connection yet");
    CHECK(reasons[2] == "server 3 (10.0.0.3:2888) is catching up");
    const test::log_capture captured;
    leadership_log{}.look(facts);
    CHECK(test::log_capture::count("serves when a quorum has caught up") == 1);

    facts.contacts[server_id{3}].last.logged = facts.ensemble.last_logged;
    CHECK(reasons_for_no_leader(facts).size() == 2);
}

TEST_CASE("leadership: a follower that does not serve yet says so", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.ensemble.leader = server_id{2};
    facts.ensemble.current_epoch = epoch{7};
    facts.ensemble.role = zab::role::following_syncing;
    CHECK(leadership_json(facts)["answer"] == "there is a leader: server 2 in epoch 7");
    CHECK(
        reasons_for_no_leader(facts).at(1) == "this server serves when it and a quorum have caught "
                                              "up with server 2; it has received 0 bytes"
    );
}

TEST_CASE("leadership: who cannot be reached is named with the reason", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.links[0].last_error = "Connection refused";
    const auto reasons = reasons_for_no_leader(facts);
    REQUIRE(reasons.size() == 3);
    CHECK(reasons[0] == "this server does not reach a quorum of the voters");
    CHECK(reasons[1] == "server 2 (10.0.0.2:2888) cannot be reached: Connection refused");
    CHECK(reasons[2] == "server 3 (10.0.0.3:2888) cannot be reached: no connection yet");
}

TEST_CASE("leadership: a refused vote is reported with its reason", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.reaches_quorum = true;
    connect(facts, 0).vote = zab::told_vote{epoch{9}, zab::denial::fresher, {}};
    connect(facts, 1).vote = zab::told_vote{epoch{9}, zab::denial::none, {}};
    const auto reasons = reasons_for_no_leader(facts);
    REQUIRE(reasons.size() == 1);
    CHECK_THAT(reasons[0], Catch::Contains("server 2") && Catch::Contains("its log is newer"));
    const auto told = leadership_json(facts);
    CHECK(told["members"][1]["vote"]["granted"] == false);
    CHECK(told["members"][2]["vote"]["granted"] == true);
}

TEST_CASE("leadership: servers with a full disk or without data are reported", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.reaches_quorum = true;
    facts.writes_refused = true;
    connect(facts, 0).status->is_impaired = true;
    connect(facts, 1).status->in = zab::role::stopped;
    const auto reasons = reasons_for_no_leader(facts);
    REQUIRE(reasons.size() == 3);
    CHECK_THAT(reasons[0], Catch::Contains("its disk is full"));
    CHECK_THAT(
        reasons[1], Catch::Contains("only if no other server can: its disk is full or slow")
    );
    CHECK_THAT(reasons[2], Catch::Contains("cannot vote: it has no data or is quarantined"));
}

TEST_CASE("leadership: a server with a new disk is reported as having no vote", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.reaches_quorum = true;
    facts.ensemble.last_logged = zxid{7};
    connect(facts, 0).is_disk_new = true;
    facts.election.peers[0].vote = zab::told_vote{epoch{1}, zab::denial::leader_alive, {}};
    connect(facts, 1);
    SECTION("of another") {
        const auto reasons = reasons_for_no_leader(facts);
        REQUIRE(reasons.size() == 1);
        CHECK_THAT(reasons[0], Catch::StartsWith("server 2 (10.0.0.2:2888) cannot vote"));
        CHECK_THAT(reasons[0], Catch::Contains("see \"A lost majority\" in docs/repair.md"));
    }
    SECTION("its own") {
        facts.election.is_disk_new = true;
        CHECK_THAT(
            reasons_for_no_leader(facts).front(), Catch::StartsWith("this server cannot vote")
        );
    }
    SECTION("its own, and it is empty") {
        facts.ensemble.last_logged = zxid{};
        facts.election.peers[1].status->last = zxid{7};
        CHECK_THAT(
            reasons_for_no_leader(facts).front(), Catch::Contains("has no data, but others")
        );
    }
}

TEST_CASE("leadership: a slow disk is the answer while a quorum is reached", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.reaches_quorum = true;
    connect(facts, 0).status->is_impaired = true;
    facts.member_problems = {"the log disk of server 2 is slow"};
    CHECK(reasons_for_no_leader(facts).front() == "the log disk of server 2 is slow");
}

TEST_CASE("leadership: without other reasons an election is in progress", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.reaches_quorum = true;
    connect(facts, 0);
    connect(facts, 1);
    CHECK(reasons_for_no_leader(facts).empty());
    CHECK(
        leadership_json(facts)["answer"] ==
        "there has been no leader for 4000 ms: an election is in progress"
    );
}

TEST_CASE(
    "leadership: an ensemble that is not bootstrapped names the server with its data",
    "[admin][why]"
) {
    leadership_facts facts = lonely();
    facts.ensemble.membership_version = {};
    connect(facts, 0);
    CHECK_THAT(reasons_for_no_leader(facts)[0], Catch::Contains("until all voters run"));
    facts.election.peers[0].status->last = zxid{0x1b};
    CHECK_THAT(
        reasons_for_no_leader(facts)[0],
        Catch::Contains("its data is on server 2") && Catch::Contains("Start all voters")
    );
    facts.ensemble.members[1].is_voter = false;
    CHECK_THAT(reasons_for_no_leader(facts)[0], Catch::Contains("because it is an observer"));
}

TEST_CASE("leadership: a server that has lost its disk waits for the others", "[admin][why]") {
    leadership_facts facts = lonely();
    facts.ensemble.membership_version = {};
    zab::told_status& other = connect(facts, 0).status.value();
    other.last = zxid{epoch{1}, 5};
    other.is_bootstrapped = true;
    CHECK(
        reasons_for_no_leader(facts)[0] ==
        "this server has no data, but others have: it waits until one of them leads"
    );
}

TEST_CASE("leadership log: it speaks after a while and when the reasons change", "[admin][why]") {
    const test::log_capture captured;
    const auto count = [] {
        return test::log_capture::count("no leader for");
    };
    leadership_log log;
    leadership_facts facts = lonely();
    log.look(facts);
    CHECK(count() == 0);
    facts.ensemble.leaderless_ms = 10'000;
    log.look(facts);
    log.look(facts);
    CHECK(count() == 1);
    facts.links[0].last_error = "Connection refused";
    log.look(facts);
    CHECK(count() == 2);
    CHECK(test::log_capture::count("cannot be reached: Connection refused") == 1);
    facts.ensemble.leaderless_ms = 69'999;
    log.look(facts);
    CHECK(count() == 2);
    facts.ensemble.leaderless_ms = 70'000;
    log.look(facts);
    CHECK(count() == 3);
}
