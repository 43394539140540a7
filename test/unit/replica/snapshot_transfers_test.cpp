/// Snapshots for followers, and the log that they need afterwards.
#include "server/core/replica/snapshot_transfers.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace std::chrono_literals;

namespace {

constexpr server_id slow_follower{2};
constexpr zab::attachment first_attempt{1};

/// The leader's transfers, and what its replication core says about the follower.
struct one_follower {
    snapshot_transfers transfers;
    bool receives = true;
    bool is_caught_up = false;

    snapshot_transfers::answers begin(zxid newest, time_point now) {
        return transfers.begin(newest, now, [&](server_id, zab::attachment) { return receives; });
    }

    std::vector<server_id> end_abandoned(time_point now) {
        return transfers.end_abandoned(
            now,
            [&](server_id, zab::attachment) { return receives; },
            [&](server_id) { return is_caught_up; }
        );
    }

    void ask_for(zxid at_least) { transfers.request({{slow_follower, first_attempt, at_least}}); }
};

} // namespace

TEST_CASE("snapshot transfers: a checkpoint that is too old is refused", "[replica][snapshot]") {
    one_follower leader;
    leader.ask_for(zxid{10});
    CHECK(leader.transfers.needs_newer_than(zxid{10}));
    CHECK_FALSE(leader.transfers.needs_newer_than(zxid{11}));
    const auto answers = leader.begin(zxid{10}, 0s);
    CHECK(answers.begun.empty());
    CHECK(answers.refused.size() == 1);
    CHECK_FALSE(leader.transfers.has_requests());
}

TEST_CASE("snapshot transfers: a request ends with its follower", "[replica][snapshot]") {
    one_follower leader;
    leader.ask_for(zxid{10});
    leader.receives = GENERATE(true, false);
    CHECK(leader.end_abandoned(0s).empty());
    CHECK(leader.transfers.has_requests() == leader.receives);
}

TEST_CASE("snapshot transfers: a follower that has gone gets no answer", "[replica][snapshot]") {
    one_follower leader;
    leader.ask_for(zxid{10});
    leader.receives = false;
    const auto answers = leader.begin(zxid{20}, 0s);
    CHECK(answers.begun.empty());
    CHECK(answers.refused.empty());
}

TEST_CASE(
    "snapshot transfers: the log after a snapshot stays until its follower has caught up",
    "[replica][snapshot]"
) {
    one_follower leader;
    leader.ask_for(zxid{10});
    REQUIRE(leader.begin(zxid{20}, 0s).begun.size() == 1);
    CHECK(leader.transfers.log_kept_above(zxid{50}) == zxid{20});
    CHECK(leader.end_abandoned(1s).empty());

    leader.receives = false; // installed: it restarts
    CHECK(leader.end_abandoned(2s) == std::vector{slow_follower});
    CHECK(leader.end_abandoned(3s).empty()); // once
    CHECK(leader.transfers.log_kept_above(zxid{50}) == zxid{20});

    leader.is_caught_up = true;
    CHECK(leader.end_abandoned(4s).empty());
    CHECK(leader.transfers.log_kept_above(zxid{50}) == zxid{50});
}

TEST_CASE(
    "snapshot transfers: the log is purged if the follower takes more than five minutes",
    "[replica][snapshot]"
) {
    one_follower leader;
    leader.ask_for(zxid{10});
    REQUIRE(leader.begin(zxid{20}, 0s).begun.size() == 1);
    static_cast<void>(leader.end_abandoned(60s)); // still receiving
    leader.receives = false;
    static_cast<void>(leader.end_abandoned(359s));
    CHECK(leader.transfers.log_kept_above(zxid{50}) == zxid{20});
    static_cast<void>(leader.end_abandoned(360s));
    CHECK(leader.transfers.log_kept_above(zxid{50}) == zxid{50});
}
