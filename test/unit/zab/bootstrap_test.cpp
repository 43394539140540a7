/// How an ensemble begins: empty, or with data that was imported or restored (zab 2.4.4).
#include "test/unit/zab/ensemble.hpp"

#include <catch2/catch.hpp>

namespace conclave::zab {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using test::ensemble;
using test::patience;
using test::voters;

constexpr zxid imported{0x1b};

bool has_imported_data(const ensemble& servers, std::uint32_t server) {
    return !servers[server].entries().epochs().empty() &&
           servers[server].entries().epochs().front().at == imported;
}

} // namespace

TEST_CASE("bootstrap: imported data on one server of three is served by all", "[zab][bootstrap]") {
    ensemble servers{voters(3)};
    servers.import(1, imported);
    SECTION("if all start together") {
        servers.start_all();
    }
    SECTION("if the one with the data starts first") {
        servers.start(1);
        servers.run_for(seconds{3});
        servers.start_all();
    }
    SECTION("if the one with the data starts last") {
        servers.start(2);
        servers.start(3);
        servers.run_for(seconds{3});
        servers.start_all();
    }
    REQUIRE(servers.elect().empty());
    CHECK(servers.leader() == 1);
    CHECK(servers.agree().empty());
    for (const std::uint32_t each : {1, 2, 3}) {
        CHECK(has_imported_data(servers, each));
    }
}

TEST_CASE("bootstrap: empty servers wait a while for the missing voter", "[zab][bootstrap]") {
    ensemble servers{voters(3)};
    servers.start(2);
    servers.start(3);
    servers.run_for(seconds{9});
    CHECK(servers.leader() == 0);
    CHECK(servers.elect().empty());
}

TEST_CASE("bootstrap: a split vote does not begin the wait again", "[zab][bootstrap]") {
    ensemble servers{voters(3)};
    servers.start(2);
    servers.start(3);
    servers.run_for(milliseconds{9950});
    servers.hold(2, 3);
    servers.hold(3, 2);
    REQUIRE(servers.run_until(
        [&] { return servers.total(&zab::core_counters::campaigns) == 2; }, seconds{2}
    ));
    servers.release(2, 3);
    servers.release(3, 2);
    CHECK(servers.run_until([&] { return servers.leader() != 0; }, seconds{5}));
}

TEST_CASE(
    "bootstrap: nobody leads if the data lies on a minority and a voter is missing",
    "[zab][bootstrap]"
) {
    ensemble servers{voters(3)};
    servers.import(1, imported);
    servers.start(1);
    servers.start(2);
    servers.run_for(2 * patience);
    CHECK(servers.leader() == 0);
    servers.start(3);
    CHECK(servers.elect().empty());
    CHECK(servers.leader() == 1);
}

TEST_CASE("bootstrap: only restored servers elect a restored leader", "[zab][bootstrap]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.write("after the backup");
    for (const std::uint32_t each : {1, 2}) {
        servers.wipe(each);
        servers.import(each, zxid{epoch{1000}, 0});
    }
    servers.start(1);
    servers.start(2);
    servers.hold_disk(2); // the vote of server 3 would arrive first
    servers.run_for(milliseconds{500});
    CHECK(servers[3].promised().to < epoch{1000});
    servers.release_disk(2);
    CHECK(servers.elect().empty());
}

TEST_CASE("bootstrap: incomplete data needs the votes of servers with data", "[zab][bootstrap]") {
    test::ensemble_options options;
    options.incomplete = {1, 2};
    ensemble servers{voters(3), options};
    servers.import(1, imported);
    SECTION("empty servers do not elect it") {
        servers.start_all();
        servers.run_for(2 * patience);
        CHECK(servers.leader() == 0);
    }
    SECTION("the newer of two copies leads, and the empty server follows") {
        servers.import(2, zxid{imported.value + 1});
        servers.start_all();
        CHECK(servers.elect().empty());
        CHECK(servers.leader() == 2);
    }
}

TEST_CASE(
    "bootstrap: an emptied disk does not elect a server that never joined", "[zab][bootstrap]"
) {
    ensemble servers{voters(3)};
    for (const std::uint32_t each : {1, 2, 3}) {
        servers.import(each, imported);
    }
    servers.start(1);
    servers.start(2);
    REQUIRE(servers.elect().empty());
    servers.write("acknowledged by 1 and 2");
    servers.crash(1);
    servers.wipe(2);
    servers.start(2);
    servers.start(3);
    servers.run_for(2 * patience);
    CHECK(servers.leader() == 0);
}

} // namespace conclave::zab
