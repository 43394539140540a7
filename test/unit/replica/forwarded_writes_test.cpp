/// Requests of other servers at the leader.
#include "server/core/replica/forwarded_writes.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;

namespace {

constexpr server_id follower{2};

forward_message message_after(std::uint64_t boot, std::uint64_t behind) {
    return {epoch{1}, boot, behind, {}};
}

forwarded_request numbered(std::uint64_t sequence) {
    forwarded_request made;
    made.sequence = sequence;
    return made;
}

} // namespace

TEST_CASE("forwarded writes: a request that comes again is not new", "[replica][writes]") {
    forwarded_writes received;
    REQUIRE(received.continues(follower, message_after(9, 0)));
    CHECK(received.is_new(follower, numbered(1)));
    received.note_received(follower, numbered(1));
    CHECK_FALSE(received.is_new(follower, numbered(1)));
    CHECK(received.is_new(follower, numbered(2)));
}

TEST_CASE("forwarded writes: a message after a gap is refused", "[replica][writes]") {
    forwarded_writes received;
    REQUIRE(received.continues(follower, message_after(9, 0)));
    received.note_received(follower, numbered(1));
    CHECK(received.continues(follower, message_after(9, 1)));
    CHECK_FALSE(received.continues(follower, message_after(9, 2)));
}

TEST_CASE("forwarded writes: a restarted server counts from the beginning", "[replica][writes]") {
    forwarded_writes received;
    REQUIRE(received.continues(follower, message_after(9, 0)));
    received.note_received(follower, numbered(5));
    REQUIRE(received.continues(follower, message_after(10, 0)));
    CHECK(received.is_new(follower, numbered(1)));
}

TEST_CASE("forwarded writes: count and size return to zero", "[replica][writes]") {
    forwarded_writes received;
    received.on_applied(50); // proposed by an earlier leader
    received.on_proposed(100);
    received.on_proposed(10);
    CHECK(received.count() == 2);
    CHECK(received.size() == 110);
    received.on_applied(100);
    received.on_applied(10);
    CHECK(received.count() == 0);
    CHECK(received.size() == 0);
}
