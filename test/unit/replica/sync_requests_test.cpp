/// `sync` requests between their barrier and their reply.
#include "server/core/replica/sync_requests.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;

TEST_CASE("sync requests: one is answered when its place is applied", "[replica][sync]") {
    sync_requests syncs;
    syncs.add(1, {barrier_use::sync, connection_id{5}});
    syncs.add(2, {barrier_use::sync, connection_id{6}});
    syncs.confirm(1, zxid{10});
    syncs.confirm(2, zxid{12});
    CHECK_FALSE(syncs.take_applied(zxid{9}));
    CHECK(syncs.take_applied(zxid{11}) == 1);
    CHECK_FALSE(syncs.take_applied(zxid{11}));
    CHECK(syncs.take(1)->from == connection_id{5});
    CHECK_FALSE(syncs.take(1));
    CHECK(syncs.take_applied(zxid{12}) == 2);
}

TEST_CASE(
    "sync requests: the next leader repeats unconfirmed barriers in order", "[replica][sync]"
) {
    sync_requests syncs;
    for (const std::uint64_t token : {4, 2, 3, 1}) {
        syncs.add(token, {barrier_use::sync, connection_id{5}});
    }
    syncs.confirm(3, zxid{10});
    CHECK(syncs.unconfirmed() == std::vector<std::uint64_t>{1, 2, 4});
}
