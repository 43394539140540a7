/// Which silence of a client ends its session (zab 4.4.4).
#include "server/core/replica/expiry_delay.hpp"
#include "server/core/zookeeper/sessions/session_table.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::session;
using namespace std::chrono_literals;

namespace {

constexpr session_id silent{1};

/// A session with a timeout of four seconds since second 10, in a server that ticks every second.
struct watched_session {
    session_table sessions{session_settings{1s}};
    replica::expiry_delay expiry{60s};

    watched_session() { sessions.open(silent, 4s, 10s); }

    [[nodiscard]] bool is_expired(time_point now) const {
        return expiry.expired(sessions, now) == std::vector<session_id>{silent};
    }
};

} // namespace

TEST_CASE("session expiry: a session expires at its deadline", "[session][expiry]") {
    const watched_session one;
    CHECK(one.expiry.next_deadline(one.sessions) == time_point{15s});
    CHECK_FALSE(one.is_expired(14'999ms));
    CHECK(one.is_expired(15s));
}

TEST_CASE("session expiry: no session expires while input is blocked", "[session][expiry]") {
    watched_session one;
    one.expiry.on_input(true, 12s);
    CHECK_FALSE(one.is_expired(100s));
    CHECK_FALSE(one.expiry.next_deadline(one.sessions));
}

TEST_CASE(
    "session expiry: after blocked input clients get as much time to be read", "[session][expiry]"
) {
    watched_session one;
    one.expiry.on_input(true, 12s);
    one.expiry.on_input(true, 20s); // the block began at 12
    one.expiry.on_input(false, 32s);
    CHECK(one.expiry.next_deadline(one.sessions) == time_point{52s});
    CHECK_FALSE(one.is_expired(51'999ms));
    CHECK(one.is_expired(52s));
}

TEST_CASE(
    "session expiry: endless overload postpones it by the longest timeout", "[session][expiry]"
) {
    watched_session one;
    const bool applies = GENERATE(true, false);
    one.expiry.on_input(true, 12s);
    for (std::chrono::seconds now = 12s; now < 100s; ++now) {
        one.expiry.on_progress(zxid{applies ? now.count() : 0}, now);
        CHECK(one.is_expired(now) == (applies && now > 75s));
    }
}

TEST_CASE("session expiry: a late tick postpones it by the delay", "[session][expiry]") {
    watched_session one;
    one.expiry.on_tick(0s, 11s);
    one.expiry.on_tick(12s, 22s);
    CHECK_FALSE(one.is_expired(31'999ms));
    CHECK(one.is_expired(32s));
}

TEST_CASE("session expiry: a delay of half a second changes nothing", "[session][expiry]") {
    watched_session one;
    one.expiry.on_tick(0s, 11s);
    one.expiry.on_tick(14'500ms, 15s);
    CHECK(one.is_expired(15s));
}

TEST_CASE(
    "session expiry: it is postponed by the longest session timeout at most", "[session][expiry]"
) {
    watched_session one;
    one.expiry.on_tick(0s, 11s);
    one.expiry.on_tick(12s, 1000s);
    CHECK_FALSE(one.is_expired(1'059'999ms));
    CHECK(one.is_expired(1060s));
}
