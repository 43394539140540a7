/// How long clients wait for their session.
#include "server/core/zookeeper/sessions/handshake_queue.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace std::chrono_literals;

namespace {

constexpr zookeeper::connection_id one{1};
constexpr zookeeper::connection_id two{2};

} // namespace

TEST_CASE("handshake queue: a connection without a session has a deadline", "[handshake]") {
    zookeeper::handshake_queue waiting;
    waiting.expect(one, 10s);
    waiting.expect(two, 11s);
    CHECK(waiting.next_deadline(60s) == time_point{10s});
    CHECK(waiting.take_overdue(9'999ms).empty());
    CHECK(waiting.take_overdue(10s) == std::vector{one});
    CHECK(waiting.take_overdue(20s) == std::vector{two});
    CHECK(waiting.next_deadline(60s) == time_point{60s});
}

TEST_CASE(
    "handshake queue: a client that is ahead waits for the state or half a second", "[handshake]"
) {
    zookeeper::handshake_queue waiting;
    waiting.hold(one, zxid{10}, 1s);
    waiting.hold(two, zxid{20}, 1s);
    CHECK(waiting.take_ready(zxid{9}, 1s).empty());
    CHECK(waiting.take_ready(zxid{10}, 1s) == std::vector{one});
    CHECK(waiting.next_deadline(60s) == time_point{1500ms});
    CHECK(waiting.take_ready(zxid{10}, 1500ms) == std::vector{two});
}

TEST_CASE("handshake queue: awaited sessions stay until they are over", "[handshake]") {
    zookeeper::handshake_queue waiting;
    waiting.await_session(one, zxid{5}, 1s);
    waiting.await_session(two, zxid{6}, 1s);
    waiting.resume_sessions([](const auto& each) { return each.by == one; });
    std::vector<zookeeper::connection_id> left;
    waiting.resume_sessions([&](const auto& each) {
        left.push_back(each.by);
        CHECK(each.owned_since == zxid{6});
        CHECK(each.until == time_point{1500ms});
        return false;
    });
    CHECK(left == std::vector{two});
    waiting.forget_sessions();
    CHECK(waiting.next_deadline(60s) == time_point{60s});
}
