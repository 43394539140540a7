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
    CHECK_FALSE(known.invite(wanted, 10s));
    known.note_refusal(server_id{4}, 11s);
    CHECK(known.lines_of(server_id{4}, {}, 11s).empty());
    CHECK(known.invite(wanted, 12s));
    CHECK_FALSE(known.invite(wanted, 15s));
    CHECK(known.lines_of(server_id{4}, {}, 5min) == std::vector<bytes>{"four:2888:3888"});
    CHECK(known.lines_of(server_id{4}, {}, 11min).empty());
}

TEST_CASE("newcomers: the own log outdates what another member has told", "[replica]") {
    newcomers known;
    known.learn(with_fourth_server(zxid{7}));
    known.learn({zxid{6}, {}, {}});
    CHECK(known.lines_of(server_id{4}, zxid{6}, {}).size() == 1);
    CHECK(known.lines_of(server_id{4}, zxid{7}, {}).empty());
}

} // namespace conclave::replica
