/// Where sessions live, as the leader knows it.
#include "server/core/zookeeper/sessions/session_directory.hpp"

#include <catch2/catch.hpp>

using namespace conclave;

namespace {

constexpr session_id travelling{7};
constexpr zookeeper::session_place at_home{server_id{1}, 10};
constexpr zookeeper::session_place abroad{server_id{2}, 20};

} // namespace

TEST_CASE("session directory: the first place of a session is right", "[replica][sessions]") {
    zookeeper::session_directory places;
    CHECK(places.is_at(travelling, abroad));
    CHECK_FALSE(places.is_at(travelling, at_home));
    places.restart(); // the next epoch knows nothing yet
    CHECK(places.is_at(travelling, at_home));
}

TEST_CASE(
    "session directory: a session that moves is at its new place only", "[replica][sessions]"
) {
    zookeeper::session_directory places;
    REQUIRE(places.begin_opening(travelling, at_home));
    CHECK_FALSE(places.begin_opening(travelling, abroad));
    places.on_opened(travelling);
    CHECK_FALSE(places.is_opening(travelling));
    places.move(travelling, abroad);
    CHECK_FALSE(places.is_at(travelling, at_home));
    CHECK(places.is_at(travelling, abroad));
    CHECK(places.may_be_at(travelling, server_id{2}));
    CHECK_FALSE(places.may_be_at(travelling, server_id{1}));
}

TEST_CASE(
    "session directory: a session returns if its new connection has ended", "[replica][sessions]"
) {
    zookeeper::session_directory places;
    places.move(travelling, at_home);
    places.move(travelling, abroad);
    CHECK(places.give_back(travelling, abroad) == at_home);
    CHECK(places.is_at(travelling, at_home));
}

TEST_CASE(
    "session directory: a session does not return to a connection that has ended",
    "[replica][sessions]"
) {
    zookeeper::session_directory places;
    places.move(travelling, at_home);
    places.move(travelling, abroad);
    CHECK_FALSE(places.give_back(travelling, at_home));
    CHECK(places.is_at(travelling, abroad));
    CHECK_FALSE(places.give_back(travelling, abroad));
    CHECK(places.is_at(travelling, {server_id{3}, 30})); // its place is not known any more
}

TEST_CASE("session directory: a session never returns past a write", "[replica][sessions]") {
    constexpr zookeeper::session_place third{server_id{3}, 30};
    zookeeper::session_directory places;
    places.move(travelling, at_home);
    places.move(travelling, abroad);
    places.note_write(travelling);
    CHECK_FALSE(places.give_back(travelling, abroad));
    CHECK_FALSE(places.is_at(travelling, at_home));

    places.move(travelling, third);
    CHECK_FALSE(places.give_back(travelling, abroad));
    CHECK(places.give_back(travelling, third) == abroad);
    CHECK_FALSE(places.is_at(travelling, at_home));
}

TEST_CASE("session directory: questions wait for what decides them", "[replica][sessions]") {
    zookeeper::session_directory places;
    const zookeeper::revalidate_message about_it{epoch{1}, travelling, 20, 4000};
    const zookeeper::revalidate_message about_another{epoch{1}, session_id{8}, 21, 4000};
    places.await_close({server_id{2}, about_it});
    places.await_close({server_id{2}, about_another});
    const auto decided = places.on_closed(travelling);
    REQUIRE(decided.size() == 1);
    CHECK(decided.front().second == about_it);
    CHECK(places.on_closed(travelling).empty());

    places.await_barrier(5, {server_id{3}, about_it});
    places.clear(); // the result of the barrier will come all the same
    CHECK_FALSE(places.take_for_barrier(4));
    CHECK(places.take_for_barrier(5)->first == server_id{3});
    CHECK_FALSE(places.take_for_barrier(5));
    CHECK(places.on_closed(session_id{8}).empty());
}
