/// A follower that is a quorum with its leader needs one round trip (zab 2.7, 4.1).
#include "test/unit/zab/ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::test::shortcuts {

TEST_CASE("shortcut: a follower applies what both disks have", "[zab]") {
    const std::uint32_t count = GENERATE(3, 5);
    ensemble servers{voters(count)};
    servers.begin();
    for (std::uint32_t each = 2; each <= count; ++each) {
        servers.hold(each, 1);
    }
    const std::uint32_t slow = GENERATE(1, 2);
    servers.hold_disk(slow);
    const zxid one = servers.propose(1, "one");
    servers.stabilize();
    CHECK(servers[2].committed() < one);

    servers.release_disk(slow);
    servers.stabilize();
    CHECK((servers[2].committed() == one) == (count == 3));
    CHECK(servers[1].committed() < one);
}

TEST_CASE("shortcut: a barrier covers what only a follower knows to be committed", "[zab]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.hold(2, 1);
    servers.hold_disk(3);
    const zxid one = servers.propose(1, "one");
    servers.stabilize();
    REQUIRE(servers[2].committed() == one);

    const std::uint64_t token = servers.barrier(GENERATE(1, 3));
    servers.stabilize();
    REQUIRE(servers[1].committed() < one);
    REQUIRE(servers.barrier_of(token) != nullptr);
    CHECK(servers.barrier_of(token)->at == one);
}

TEST_CASE("shortcut: a barrier does not wait for entries that were not sent", "[zab]") {
    ensemble_options options;
    options.limits.window_count = 1;
    ensemble servers{voters(3), options};
    servers.begin();
    servers.hold_disk(2);
    servers.hold_disk(3);
    const zxid sent = servers.propose(1, "sent");
    servers.stabilize();
    servers.propose(1, "not sent");
    servers.stabilize();

    const std::uint64_t token = servers.barrier(1);
    servers.stabilize();
    REQUIRE(servers.barrier_of(token) != nullptr);
    CHECK(servers.barrier_of(token)->at == sent);
}

TEST_CASE("shortcut: the leader's answer alone confirms a follower's barriers", "[zab]") {
    const std::uint32_t count = GENERATE(3, 5);
    ensemble servers{voters(count)};
    servers.begin();
    for (std::uint32_t each = 2; each <= count; ++each) {
        servers.hold(each, 1);
    }
    const std::array tokens{servers.barrier(2), servers.barrier(2)};
    REQUIRE(servers.waiting(2, 1) == 2);
    servers.deliver(2, 1);
    servers.deliver(2, 1);
    servers.stabilize();
    for (const std::uint64_t each : tokens) {
        CHECK((servers.barrier_of(each) != nullptr) == (count == 3));
    }
}

} // namespace conclave::test::shortcuts
