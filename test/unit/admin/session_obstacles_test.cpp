#include "server/ports/admin/api/session_obstacles.hpp"

#include <catch2/catch.hpp>

namespace {

using namespace conclave::admin;

std::vector<std::string>
reasons_for(session_obstacles& obstacles, const session_conditions& now, std::int64_t now_ms = 0) {
    std::vector<std::string> reasons;
    for (const obstacle& each : obstacles.find(now, {{}, 100, 10}, now_ms)) {
        reasons.emplace_back(each.reason);
    }
    return reasons;
}

std::vector<std::string> reasons_for(const session_conditions& now) {
    session_obstacles fresh;
    return reasons_for(fresh, now);
}

using words = std::vector<std::string>;

TEST_CASE("session obstacles: there are none on a server that is well", "[session obstacles]") {
    session_conditions now;
    now.connection_count = 99;
    now.connection_count_of_address = 9;
    CHECK(reasons_for(now).empty());
}

TEST_CASE("session obstacles: each condition has its reason", "[session obstacles]") {
    session_conditions leader;
    leader.leader_serves_nobody = true;
    CHECK(reasons_for(leader) == words{"leader_serves_no_clients"});
    session_conditions cut_off;
    cut_off.is_read_only = true;
    CHECK(reasons_for(cut_off) == words{"read_only"});
}

TEST_CASE(
    "session obstacles: a limit on connections is one once it is reached", "[session obstacles]"
) {
    session_conditions now;
    now.connection_count = 100;
    CHECK(reasons_for(now) == words{"connection_limit"});
    now.connection_count = 12;
    now.connection_count_of_address = 10;
    now.fullest_address = "10.0.0.5";
    session_obstacles fresh;
    const std::vector<obstacle> found = fresh.find(now, {{}, 100, 10}, 0);
    REQUIRE(found.size() == 1);
    CHECK(
        found.front() ==
        obstacle{
            "address_limit",
            "10 clients are connected from 10.0.0.5 and maxClientCnxns is 10: new connections from "
            "this address are closed"}
    );
    CHECK(fresh.find(now, {}, 0).empty());
}

TEST_CASE("session obstacles: refused connections count for a minute", "[session obstacles]") {
    session_obstacles obstacles;
    session_conditions now;
    now.throttled_count = 3;
    now.handshake_refused_count = 1;
    const words both{"connections_throttled", "handshake_limit"};
    CHECK(reasons_for(obstacles, now, 1'000) == both);
    CHECK(reasons_for(obstacles, now, 60'999) == both);
    CHECK(reasons_for(obstacles, now, 61'000).empty());
    now.throttled_count = 4;
    CHECK(reasons_for(obstacles, now, 62'000) == words{"connections_throttled"});
}

TEST_CASE("session obstacles: statistics that were reset are no refusal", "[session obstacles]") {
    session_obstacles obstacles;
    session_conditions now;
    now.throttled_count = 3;
    CHECK_FALSE(reasons_for(obstacles, now, 0).empty());
    now.throttled_count = 0;
    CHECK(reasons_for(obstacles, now, 70'000).empty());
    now.throttled_count = 1;
    CHECK(reasons_for(obstacles, now, 71'000) == words{"connections_throttled"});
}

} // namespace
