#include "server/ports/net/peers/peer_addresses.hpp"

#include <catch2/catch.hpp>

#include <initializer_list>
#include <utility>

using namespace conclave;

namespace {

using endpoints = std::vector<net::peer_endpoint>;
using listened = std::vector<net::listen_address>;

net::peer_endpoint at(std::uint32_t id, const char* host, std::uint16_t port = 2888) {
    return {server_id{id}, host, port};
}

/// One membership with a server line for each host, from server 1 on.
zab::membership_state
members(std::uint64_t version, std::initializer_list<const char*> hosts, int port = 2888) {
    zab::membership_state made;
    made.stable.version = zxid{static_cast<std::int64_t>(version)};
    std::uint32_t id = 0;
    for (const char* each : hosts) {
        zab::member& added = made.stable.members.emplace_back();
        added.id = server_id{++id};
        added.address = bytes{each} + ":" + std::to_string(port) + ":3888:participant";
    }
    return made;
}

} // namespace

TEST_CASE("peer addresses: without a membership those of the file count", "[net][peer]") {
    const net::peer_addresses known{
        server_id{1}, {at(1, "one"), at(2, "two"), at(3, "three")}, false};
    CHECK(known.listened() == listened{{"one", 2888}});
    CHECK(known.dialed() == endpoints{at(2, "two"), at(3, "three")});
}

TEST_CASE(
    "peer addresses: a founder that stands as 0.0.0.0 is dialed as the file says", "[net][peer]"
) {
    net::peer_addresses known{
        server_id{2}, {at(1, "one"), at(2, "0.0.0.0"), at(3, "three")}, false};
    known.follow(members(1, {"0.0.0.0", "two", "three"}));
    CHECK(known.dialed() == endpoints{at(1, "one"), at(3, "three")});
    CHECK(known.listened() == listened{{"0.0.0.0", 2888}});
}

TEST_CASE(
    "peer addresses: a founder that stands as 127.0.0.1 is dialed as the file says", "[net][peer]"
) {
    net::peer_addresses known{server_id{2}, {at(1, "one"), at(2, "two")}, false};
    known.follow(members(1, {GENERATE("127.0.0.1", "localhost", "[::1]"), "two"}));
    CHECK(known.dialed() == endpoints{at(1, "one")});
}

TEST_CASE("peer addresses: nobody is dialed at 0.0.0.0 and the own port", "[net][peer]") {
    net::peer_addresses known{server_id{2}, {at(2, "two")}, false};
    known.follow(members(1, {"0.0.0.0", "two", "three"}));
    CHECK(known.dialed() == endpoints{at(3, "three")});
}

TEST_CASE("peer addresses: servers of one machine reach each other at 0.0.0.0", "[net][peer]") {
    const net::peer_addresses known{
        server_id{1}, {at(1, "0.0.0.0", 2881), at(2, "0.0.0.0", 2882)}, false};
    CHECK(known.dialed() == endpoints{at(2, "0.0.0.0", 2882)});
}

TEST_CASE("peer addresses: a line that was changed in the file counts besides", "[net][peer]") {
    net::peer_addresses known{server_id{1}, {at(1, "new-one"), at(2, "new-two")}, false};
    known.follow(members(1, {"one", "two"}));
    CHECK(known.listened() == listened{{"one", 2888}, {"new-one", 2888}});
    CHECK(known.dialed() == endpoints{at(2, "two"), at(2, "new-two")});

    SECTION("until a reconfiguration changes it again") {
        known.follow(members(2, {"newest-one", "two"}));
        CHECK(known.listened() == listened{{"newest-one", 2888}});
        CHECK(known.dialed() == endpoints{at(2, "two"), at(2, "new-two")});
    }
    SECTION("also after a reconfiguration of others") {
        known.follow(members(2, {"one", "two", "three"}));
        CHECK(known.listened() == listened{{"one", 2888}, {"new-one", 2888}});
    }
}

TEST_CASE("peer addresses: while a membership changes both sides count", "[net][peer]") {
    net::peer_addresses known{server_id{1}, {at(1, "one"), at(2, "two")}, false};
    zab::membership_state joint = members(1, {"one", "two"});
    known.follow(joint);
    joint.pending = members(2, {"one", "elsewhere"}).stable;
    joint.is_joint = true;
    known.follow(joint);
    CHECK(known.dialed() == endpoints{at(2, "two"), at(2, "elsewhere")});
}

TEST_CASE("peer addresses: a server that is no member looks for the ensemble", "[net][peer]") {
    net::peer_addresses known{server_id{4}, {at(2, "two"), at(3, "three"), at(4, "four")}, false};
    known.follow(members(1, {"one", "two"}));
    CHECK(known.dialed() == endpoints{at(1, "one"), at(2, "two"), at(3, "three")});
    CHECK(known.listened() == listened{{"four", 2888}});
}

TEST_CASE("peer addresses: a server that ran alone dials those of the file", "[net][peer]") {
    net::peer_addresses known{server_id{1}, {at(1, "one"), at(2, "two")}, false};
    zab::membership_state alone;
    alone.stable.members.emplace_back().id = server_id{1};
    known.follow(alone);
    CHECK(known.dialed() == endpoints{at(2, "two")});
    CHECK(known.listened() == listened{{"one", 2888}});
}

TEST_CASE("peer addresses: with all addresses the ports alone are listened on", "[net][peer]") {
    SECTION("of both families if the key says so") {
        net::peer_addresses known{
            server_id{1}, {at(1, "203.0.113.5"), at(1, "203.0.113.6"), at(2, "two")}, true};
        CHECK(known.listened() == listened{{"::", 2888}});
        known.follow(members(1, {"203.0.113.5", "two"}));
        known.follow(members(2, {"203.0.113.5", "two"}, 2999));
        CHECK(known.listened() == listened{{"::", 2999}});
    }
    SECTION("of one if the own line has 0.0.0.0") {
        net::peer_addresses known{server_id{1}, {at(1, "0.0.0.0"), at(2, "two")}, false};
        known.follow(members(1, {"one", "two"}));
        CHECK(known.listened() == listened{{"0.0.0.0", 2888}});
        CHECK(known.dialed() == endpoints{at(2, "two")});
    }
}
