/// Digests of several servers at one place of the history.
#include "server/core/replica/divergence_detector.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace std::chrono_literals;

namespace {

constexpr epoch now_in{1};
constexpr zxid compared{now_in, digest_interval};
constexpr rows::digest good{1, 1};
constexpr rows::digest bad{2, 2};

zab::membership three_voters() {
    zab::membership made;
    for (const std::uint32_t id : {1, 2, 3}) {
        made.members.emplace_back().id = server_id{id};
    }
    return made;
}

/// The findings of server 1, the leader, if these are the digests of all three.
divergence_detector::findings
found_by_leader(rows::digest own, rows::digest of_2, rows::digest of_3) {
    divergence_detector leader{server_id{1}};
    leader.note(compared, own);
    leader.learn(server_id{2}, {{compared, of_2}});
    leader.learn(server_id{3}, {{compared, of_3}});
    return leader.compare(three_voters(), now_in, 1s);
}

} // namespace

TEST_CASE("divergence detector: equal digests give no finding", "[replica][digest]") {
    const auto found = found_by_leader(good, good, good);
    CHECK(found.notices.empty());
    CHECK(found.own_divergence.empty());
}

TEST_CASE(
    "divergence detector: a follower in the minority gets the right digest", "[replica][digest]"
) {
    const auto found = found_by_leader(good, good, bad);
    REQUIRE(found.notices.size() == 1);
    CHECK(found.notices[0].to == server_id{3});
    CHECK(found.notices[0].what == divergence_message{now_in, {compared, good}, false});
    CHECK(found.own_divergence.empty());
}

TEST_CASE("divergence detector: a leader in the minority objects to itself", "[replica][digest]") {
    const auto found = found_by_leader(bad, good, good);
    CHECK(found.notices.empty());
    CHECK_THAT(found.own_divergence, Catch::Contains("has diverged: at zxid 0x100000080"));
}

TEST_CASE("divergence detector: servers stop if no majority agrees", "[replica][digest]") {
    divergence_detector leader{server_id{1}};
    leader.note(compared, good);
    leader.learn(server_id{2}, {{compared, bad}});
    CHECK(leader.compare(three_voters(), now_in, 1s).notices.empty()); // server 3 may decide
    CHECK_NOTHROW(leader.stop_if_undecided());
    leader.learn(server_id{3}, {{compared, rows::digest{3, 3}}});
    CHECK(leader.compare(three_voters(), now_in, 1s).notices.size() == 2);
    CHECK_NOTHROW(leader.stop_if_undecided()); // the notices leave first
    CHECK_THROWS_WITH(leader.stop_if_undecided(), Catch::Contains("no majority agrees"));
}

TEST_CASE(
    "divergence detector: a follower reports each point once per epoch", "[replica][digest]"
) {
    divergence_detector follower{server_id{2}};
    follower.note(zxid{now_in, 5}, bad); // no place at which servers compare
    CHECK_FALSE(follower.take_news());
    follower.note(compared, good);
    CHECK(follower.take_news());
    CHECK(follower.report(now_in)->points == std::vector{digest_point{compared, good}});
    CHECK_FALSE(follower.report(now_in));
    follower.restart();
    CHECK(follower.take_news());
    CHECK(follower.report(epoch{2})->points.size() == 1);
}
