#include "server/core/etcd/kv/messages/call_shares.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

TEST_CASE("shares: the newest call of the largest holder yields to a small one", "[kv]") {
    call_shares shares;
    shares.set({1, 1}, 4);
    shares.set({1, 3}, 1);
    shares.set({2, 1}, 2);
    CHECK(shares.yielding_to({3, 1}, 2) == call_id{1, 3});
    CHECK_FALSE(shares.yielding_to({3, 1}, 3));
    CHECK_FALSE(shares.yielding_to({2, 3}, 1));
    CHECK_FALSE(shares.yielding_to({1, 5}, 1));
    shares.set({1, 3}, 0);
    CHECK(shares.yielding_to({3, 1}, 1) == call_id{1, 1});
    shares.set({1, 1}, 0);
    CHECK_FALSE(shares.yielding_to({3, 1}, 1));
}

TEST_CASE("shares: the calls of the server itself never yield", "[kv]") {
    call_shares shares;
    shares.set({0, 1}, 100);
    CHECK_FALSE(shares.yielding_to({1, 1}, 1));
}

} // namespace conclave::kv
