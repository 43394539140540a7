#include "server/core/etcd/service/users/held_calls.hpp"

#include <catch2/catch.hpp>

namespace conclave::held_calls_test {

TEST_CASE("held calls: a barrier releases the calls before it, in parts", "[replica]") {
    const bool is_large = GENERATE(false, true);
    const bytes request(is_large ? 150'000 : 1, 'x');
    etcd::held_calls held;
    for (std::uint32_t stream = 1; stream <= 100; ++stream) {
        held.add({{1, stream}, kv::method::txn, request});
    }
    held.assign_barrier(7);
    held.add({{2, 1}, kv::method::txn, request});
    CHECK_FALSE(held.has_ready());

    held.on_barrier(7);

    std::size_t count = held.take_ready().size();
    CHECK(count == (is_large ? 2 : 64));
    while (held.has_ready()) {
        for (const auto& each : held.take_ready()) {
            CHECK(each.call.id.stream == ++count);
        }
    }
    CHECK(count == 100);
    CHECK(held.wants_barrier());
}

TEST_CASE("held calls: a cancelled call leaves nothing to do", "[replica]") {
    etcd::held_calls held;
    held.add({{1, 1}, kv::method::range, "x"});
    held.forget({1, 1});
    CHECK_FALSE(held.wants_barrier());
    CHECK(held.size() == 0);
}

} // namespace conclave::held_calls_test
