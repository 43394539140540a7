#include "server/ports/admin/members/commit_times.hpp"
#include "server/ports/admin/members/ensemble_health.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::admin;
using namespace std::chrono_literals;

namespace {

/// Server 1 of several, at second 100. All are linked and in sync until a test says otherwise.
class observed_ensemble {
public:
    explicit observed_ensemble(std::uint32_t count, std::uint32_t leader = 2) {
        facts.now = {100s, 1'795'244'786'000};
        facts.known.self = server_id{1};
        facts.known.leader = server_id{leader};
        facts.known.role = leader == 1 ? zab::role::leading : zab::role::following;
        facts.known.available = replica::availability::serving;
        facts.followers.emplace();
        facts.followers_at = 100s;
        for (std::uint32_t id = 1; id <= count; ++id) {
            replica::member_status& status = facts.known.members.emplace_back();
            status.id = server_id{id};
            status.address = "127.0.0.1:" + std::to_string(2888 + id);
            zab::member& member = facts.members.stable.members.emplace_back();
            member.id = server_id{id};
            if (id != leader) {
                facts.followers->push_back({server_id{id}, 3, 0});
            }
            if (id != 1) {
                connect(id, true, 50s);
                report(id, 100s);
            }
        }
    }

    void connect(std::uint32_t id, bool is_up, replica::time_point at) {
        std::erase_if(links_, [&](const link_facts& each) { return each.id == server_id{id}; });
        link_facts& link = links_.emplace_back();
        link.id = server_id{id};
        link.is_up = is_up;
        others.follow(links_, {at, 0});
    }

    void report(std::uint32_t id, replica::time_point at) {
        member_report report;
        report.console = "http://127.0.0.1:220" + std::to_string(id);
        others.learn({server_id{id}, encode(report), at});
    }

    void leave(std::uint32_t id) {
        std::erase_if(*facts.followers, [&](const follower_report& each) {
            return each.id == server_id{id};
        });
    }

    [[nodiscard]] std::vector<member_condition> members() const {
        return conditions_of(facts, others);
    }

    [[nodiscard]] ensemble_health health() const { return health_of(facts, members()); }

    ensemble_facts facts;
    member_directory others;

private:
    std::vector<link_facts> links_;
};

} // namespace

TEST_CASE("ensemble health: a witness is not in sync and does not count", "[admin][members]") {
    observed_ensemble three{3};
    member_report report;
    report.is_witness = true;
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(three.members()[2].state == member_state::witness);
    CHECK(
        three.health().answer ==
        "server 3 has a damaged checkpoint and only votes, no further failure is survived"
    );

    three.facts.is_witness = true;
    CHECK(three.members()[0].state == member_state::witness);
    CHECK(three.health().level == health_level::failing);
}

TEST_CASE("ensemble health: with all servers in sync it is good", "[admin][members]") {
    const observed_ensemble three{3};
    CHECK(three.health().level == health_level::ok);
    CHECK(three.health().answer == "all 3 servers are in sync, one failure is survived");
    CHECK(observed_ensemble{5}.health().failures_survived == 2);
    CHECK(
        observed_ensemble{2}.health().answer == "all 2 servers are in sync, no failure is survived"
    );
}

TEST_CASE(
    "ensemble health: a killed server degrades it at every other server", "[admin][members]"
) {
    const std::uint32_t leader = GENERATE(1U, 2U);
    observed_ensemble three{3, leader};
    three.connect(3, false, 99s + 500ms);
    SECTION("while the leader has not noticed yet") {}
    SECTION("after the leader has noticed") {
        three.leave(3);
    }
    CHECK(three.members()[2].state == member_state::down);
    CHECK(three.health().level == health_level::degraded);
    CHECK(three.health().answer == "server 3 is down, no further failure is survived");
}

TEST_CASE("ensemble health: what is survived depends on the quorum", "[admin][members]") {
    observed_ensemble five{5};
    five.connect(4, false, 90s);
    five.leave(4);
    CHECK(five.health().answer == "server 4 is down, one more failure is survived");
    five.connect(5, false, 90s);
    five.leave(5);
    CHECK(five.health().answer == "servers 4 and 5 are down, no further failure is survived");
}

TEST_CASE("ensemble health: a server that follows the leader is not down", "[admin][members]") {
    observed_ensemble three{3};
    three.connect(3, false, 90s);
    CHECK(three.members()[2].state == member_state::unreachable);
    CHECK(
        three.health().answer ==
        "server 3 has no connection to this server, one more failure is survived"
    );
}

TEST_CASE("ensemble health: a linked server that is silent is down", "[admin][members]") {
    observed_ensemble three{3};
    three.facts.now.monotonic = 102s + 900ms;
    three.report(2, three.facts.now.monotonic);
    CHECK(three.health().level == health_level::ok);
    three.facts.now.monotonic = 103s + 100ms;
    CHECK(three.members()[2].state == member_state::down);
    CHECK(three.members()[2].silent_ms == 3100);
}

TEST_CASE(
    "ensemble health: a follower is behind by time and not by transactions", "[admin][members]"
) {
    observed_ensemble three{3};
    three.facts.followers = {{server_id{1}, 9000, 999}, {server_id{3}, 1, 1000}};
    CHECK(three.members()[0].state == member_state::in_sync);
    CHECK(three.members()[2].state == member_state::behind);
    CHECK(three.health().level == health_level::ok);
    three.facts.followers->back().behind_ms = 12'000;
    CHECK(three.health().answer == "server 3 is 12 s behind, no further failure is survived");
}

TEST_CASE(
    "ensemble health: without a leader it fails and names the lost servers", "[admin][members]"
) {
    observed_ensemble three{3};
    three.facts.known.leader = {};
    three.facts.known.role = zab::role::looking;
    three.facts.known.leaderless_ms = 1240;
    CHECK(three.health().answer == "no leader for 1.2 s: an election is in progress");
    three.connect(2, false, 99s);
    three.connect(3, false, 99s);
    three.facts.known.leaderless_ms = 45'000;
    CHECK(three.health().level == health_level::failing);
    CHECK(three.health().answer == "no leader for 45 s: servers 2 and 3 are down");
}

TEST_CASE("ensemble health: a follower counts only if it can acknowledge", "[admin][members]") {
    observed_ensemble three{3, GENERATE(1U, 2U)};
    member_report report;
    bytes expected;
    SECTION("its disk is full") {
        report.is_impaired = true;
        expected = "the disk of server 3 is full";
    }
    SECTION("its disk hangs") {
        report.fitness.disk_pace = zab::pace::stalled;
        expected = "the log disk of server 3 does not respond";
    }
    SECTION("only the leader notices") {
        three.facts.followers->back() = {server_id{3}, 1, 2500, 3000};
        expected = "server 3 is 2.5 s behind";
    }
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(three.health().answer == expected + ", no further failure is survived");
    CHECK(three.health().failures_survived == 0);
    CHECK(three.health().is_ready());
}

TEST_CASE("ensemble health: a slow link is named and its server counts", "[admin][members]") {
    observed_ensemble three{3};
    three.facts.followers->back().round_trip_ms = 399;
    CHECK(three.health().level == health_level::ok);
    three.facts.followers->back().round_trip_ms = 400;
    CHECK(
        three.health().answer == "the link between server 3 and the leader, server 2, is slow (a "
                                 "round trip takes 0.4 s), one more failure is survived"
    );
}

TEST_CASE(
    "ensemble health: slow syncs are named if they last or delay an election", "[admin][members]"
) {
    observed_ensemble three{3};
    replica::heard_disk& disk = three.facts.disks[server_id{2}];
    disk = {{.recent_count = 1, .recent_mean = 800'000}, three.facts.now.wall_ms};
    CHECK(three.health().level == health_level::ok);
    SECTION("they last") {
        disk.told.recent_count = 3;
    }
    SECTION("there is no leader") {
        three.facts.known.leader = {};
        three.facts.known.role = zab::role::looking;
    }
    CHECK_THAT(
        three.health().answer,
        Catch::Contains("the log disk of server 2 is slow (a sync takes 0.8 s)")
    );
    disk.wall_ms -= 16'000;
    CHECK(three.health().member_problems().empty());
}

TEST_CASE(
    "ensemble health: an alarm has a remedy and leaves the server ready", "[admin][members]"
) {
    const std::uint32_t count = GENERATE(1U, 3U);
    observed_ensemble servers{count, 1};
    servers.facts.known.is_alone = count == 1;
    servers.facts.alarms = GENERATE(
        alarm_facts{.exceeds_quota = true},
        alarm_facts{.no_space = true},
        alarm_facts{.corrupt = true}
    );
    const ensemble_health health = servers.health();
    CHECK(health.level == health_level::degraded);
    CHECK(
        health.answer.starts_with(servers.facts.alarms.corrupt ? "alarm CORRUPT" : "alarm NOSPACE")
    );
    CHECK_THAT(health.answer, Catch::Contains("etcdctl alarm disarm"));
    CHECK(health.is_ready());
}

TEST_CASE(
    "ensemble health: a server that sends clients away is live but not ready", "[admin][members]"
) {
    observed_ensemble three{3};
    three.facts.known.available =
        GENERATE(replica::availability::catching_up, replica::availability::disk_stalled);
    const ensemble_health health = three.health();
    CHECK(health.level == health_level::failing);
    CHECK_FALSE(health.is_ready());
    CHECK(health.first_with(probe_effect::out_of_service) != nullptr);
    CHECK(health.first_with(probe_effect::not_live) == nullptr);
}

TEST_CASE(
    "ensemble health: a stall asks for a restart unless the disk is full", "[admin][members]"
) {
    observed_ensemble three{3};
    three.facts.input_stall = "requests have waited";
    three.facts.refuses_writes = GENERATE(false, true);
    const ensemble_health health = three.health();
    CHECK_FALSE(health.is_ready());
    CHECK((health.first_with(probe_effect::not_live) == nullptr) == three.facts.refuses_writes);
}

TEST_CASE("ensemble health: consoles of the other members are known", "[admin][members]") {
    const observed_ensemble three{3};
    CHECK(three.members()[0].console.empty());
    CHECK(three.members()[1].console == "http://127.0.0.1:2202");
}

TEST_CASE("ensemble health: the heaviest servers fail first", "[admin][members]") {
    zab::membership_state members;
    for (std::uint32_t id = 1; id <= 4; ++id) {
        zab::member& added = members.stable.members.emplace_back();
        added.id = server_id{id};
        added.weight = id == 1 ? 3 : 1;
    }
    const std::vector all{server_id{1}, server_id{2}, server_id{3}, server_id{4}};
    CHECK(failures_survived(members, all) == 0); // 3 of 6 is no majority
    CHECK(failures_survived(members, {}) == 0);
}

TEST_CASE("commit times: a delay counts from the first missing transaction", "[admin][members]") {
    commit_times times;
    CHECK(times.behind_ms(zxid{}, 1s) == 0);
    times.note(zxid{epoch{1}, 10}, 1s);
    times.note(zxid{epoch{1}, 10}, 2s);
    times.note(zxid{epoch{1}, 20}, 3s);
    CHECK(times.behind_ms(zxid{epoch{1}, 20}, 5s) == 0);
    CHECK(times.behind_ms(zxid{epoch{1}, 19}, 5s) == 2000);
    CHECK(times.behind_ms(zxid{epoch{1}, 9}, 5s) == 4000);
}

TEST_CASE("ensemble health: a starved server is named instead of its link", "[admin][members]") {
    observed_ensemble three{3};
    const std::uint32_t starved = GENERATE(2U, 3U);
    member_report report;
    report.fitness.paused_ms = 1000;
    three.others.learn({server_id{starved}, encode(report), 100s});
    CHECK(three.health().level == health_level::ok);
    three.facts.followers->back().round_trip_ms = 400;
    CHECK(
        three.health().member_problems() ==
        std::vector<bytes>{
            "server " + std::to_string(starved) +
            " gets too little CPU time (it was paused for at least 1.0 s of the last 10 s)"}
    );
}

TEST_CASE("ensemble health: a starved server is not called down", "[admin][members]") {
    observed_ensemble three{3};
    member_report report;
    report.fitness.paused_ms = 9500;
    three.others.learn({server_id{3}, encode(report), 96s});
    CHECK(
        three.health().answer ==
        "server 3 gets too little CPU time (it was paused for at least 9.5 s of the "
        "last 10 s), no further failure is survived"
    );
}

TEST_CASE("ensemble health: a leader whose reports are late is not down", "[admin][members]") {
    observed_ensemble three{3};
    three.report(2, 90s);
    CHECK(three.members().at(1).state == member_state::in_sync);
}

TEST_CASE("ensemble health: a member is out of service until its vote counts", "[admin][members]") {
    observed_ensemble three{3};
    REQUIRE(three.health().is_ready());
    three.facts.known.awaits_vote = true;
    const ensemble_health found = three.health();
    REQUIRE(found.first_with(probe_effect::out_of_service) != nullptr);
    CHECK(found.findings.front().reason == "no_vote");
}

TEST_CASE("ensemble health: an overdue checkpoint is named", "[admin][members]") {
    observed_ensemble three{3};
    member_report report;
    report.fitness.overdue_checkpoint_ms = 12'000;
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(
        three.health().member_problems() ==
        std::vector<bytes>{"the data disk of server 3 has not finished a checkpoint after 12 s"}
    );
}

TEST_CASE(
    "ensemble health: a server that others still reach is not called down", "[admin][members]"
) {
    observed_ensemble three{3, 1};
    three.leave(3);
    member_report report;
    report.heard = {server_id{1}, server_id{3}};
    three.others.learn({server_id{2}, encode(report), 100s});
    three.report(3, 96s);
    CHECK(three.health().answer == "server 3 is down, no further failure is survived");
    three.report(3, 93s);
    CHECK(
        three.health().answer == "server 3 does not reach this server, although it reaches server "
                                 "2, no further failure is survived"
    );
}

TEST_CASE("ensemble health: a follower without its leader does not count", "[admin][members]") {
    const std::uint32_t leader = GENERATE(1U, 2U);
    observed_ensemble three{3, leader};
    member_report report;
    report.fitness.available = replica::availability::catching_up;
    report.heard = {server_id{1}, server_id{2}};
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(three.health().failures_survived == 1);

    std::erase(report.heard, server_id{leader});
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(three.health().failures_survived == 0);
}

TEST_CASE("ensemble health: a follower names a server that lacks the leader", "[admin][members]") {
    observed_ensemble three{3};
    three.leave(3);
    member_report report;
    report.fitness.available = replica::availability::catching_up;
    report.heard = {server_id{1}};
    three.others.learn({server_id{3}, encode(report), 100s});
    CHECK(
        three.health().member_problems() ==
        std::vector<bytes>{"server 3 does not reach the leader, server 2"}
    );
}
