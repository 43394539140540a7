#include "server/core/replica/newcomers.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

zab::membership with_fourth_server(zxid version) {
    return {version, version, {{server_id{4}, true, {}, 1, 0, "four:2888:3888"}}};
}

} // namespace

TEST_CASE(
    "newcomers: a reconfiguration waits briefly, and only for a running server", "[replica]"
) {
    using namespace std::chrono_literals;
    newcomers known;
    const zab::membership wanted = with_fourth_server({});
    const auto waits = [&](time_point now, bool is_ready = false) {
        return known.invite(
            wanted, [=](server_id) { return is_ready; }, now
        );
    };
    CHECK_FALSE(waits(10s));
    known.note_refusal(server_id{4}, 11s);
    CHECK(known.invited().empty());
    CHECK(waits(12s));
    CHECK_FALSE(waits(13s, true));
    CHECK_FALSE(waits(15s));
    known.review({}, 5min);
    CHECK(known.invited().at(server_id{4}) == "four:2888:3888");
    SECTION("the invitation expires") {
        known.review({}, 11min);
    }
    SECTION("or the server has become a member, which can be removed again") {
        known.review({wanted, {}, false}, 6min);
    }
    CHECK(known.invited().empty());
}

TEST_CASE("newcomers: the own log outdates what another member has told", "[replica]") {
    newcomers known;
    known.learn(with_fourth_server(zxid{7}));
    known.learn({zxid{6}, {}, {}});
    CHECK(known.newer_line_of(server_id{4}, zxid{6}) == "four:2888:3888");
    CHECK_FALSE(known.newer_line_of(server_id{4}, zxid{7}));
}

} // namespace conclave::replica
