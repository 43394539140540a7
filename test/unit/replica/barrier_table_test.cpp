/// Barriers between their request and their place in the history.
#include "server/core/replica/barrier_table.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;

TEST_CASE("barrier table: one is answered when its place is applied", "[replica][barrier]") {
    barrier_table barriers;
    barriers.add(1, {nullptr, 5});
    barriers.add(2, {nullptr, 6});
    barriers.confirm(1, zxid{10});
    barriers.confirm(2, zxid{12});
    CHECK_FALSE(barriers.take_applied(zxid{9}));
    CHECK(barriers.take_applied(zxid{11}) == 1);
    CHECK_FALSE(barriers.take_applied(zxid{11}));
    CHECK(barriers.take(1)->subject == 5);
    CHECK_FALSE(barriers.take(1));
    CHECK(barriers.take_applied(zxid{12}) == 2);
}

TEST_CASE(
    "barrier table: the next leader repeats unconfirmed barriers in order", "[replica][barrier]"
) {
    barrier_table barriers;
    for (const std::uint64_t token : {4, 2, 3, 1}) {
        barriers.add(token, {nullptr, 5});
    }
    barriers.add(5, {nullptr, 5, true});
    barriers.confirm(3, zxid{10});
    CHECK(barriers.unconfirmed() == std::vector<std::uint64_t>{1, 2, 4});
}
