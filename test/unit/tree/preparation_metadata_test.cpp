#include "server/core/zookeeper/tree/preparation.hpp"
#include "test/unit/tree/leader.hpp"

#include <catch2/catch.hpp>

namespace conclave::test::metadata {

namespace {

constexpr lifetime as_container{create_mode::container, 0};

errc check_node(leader& at, const check_node_request& wanted) {
    at.prepare.begin();
    return at.propose(at.prepare.check(wanted, at.by()));
}

errc set_metadata(leader& at, const set_metadata_request& wanted) {
    at.prepare.begin();
    return at.propose(at.prepare.set(wanted, at.by()));
}

set_metadata_request counter_of(bytes_view path, std::uint32_t next_sequence) {
    return {path, set_metadata_request::has_sequence, next_sequence, {}};
}

set_metadata_request mode_of(bytes_view path, lifetime life) {
    return {path, set_metadata_request::has_lifetime, 0, life};
}

} // namespace

TEST_CASE("checkNode: a replacement fails the check although it is in flight", "[tree][metadata]") {
    leader here;
    REQUIRE(here.create("/a") == errc::ok);
    const zxid first = here.proposed;
    CHECK(check_node(here, {"/a", first, 0, 0, 0}) == errc::ok);
    REQUIRE(here.remove("/a") == errc::ok);
    CHECK(check_node(here, {"/a", first}) == errc::no_node);
    REQUIRE(here.create("/a") == errc::ok);
    const zxid second = here.proposed;
    for (int round = 0; round < 2; ++round) {
        CHECK(check_node(here, {"/a", first, 0}) == errc::bad_version);
        CHECK(check_node(here, {"/a", second, 0}) == errc::ok);
        here.apply_all();
    }
}

TEST_CASE("checkNode: each kind of change fails the check", "[tree][metadata]") {
    leader here;
    REQUIRE(here.create("/a") == errc::ok);
    const check_node_request as_read{"/a", here.proposed, 0, 0, 0};
    SECTION("data") {
        REQUIRE(here.set("/a", "new") == errc::ok);
    }
    SECTION("ACL") {
        REQUIRE(here.set_access("/a", {{permission::read, "world", "anyone"}}) == errc::ok);
    }
    SECTION("mode") {
        REQUIRE(set_metadata(here, mode_of("/a", as_container)) == errc::ok);
    }
    SECTION("a child that is gone again") {
        REQUIRE(here.create("/a/child") == errc::ok);
        REQUIRE(here.remove("/a/child") == errc::ok);
    }
    CHECK(check_node(here, as_read) == errc::bad_version);
    CHECK(check_node(here, {"/a", as_read.czxid}) == errc::ok);
}

TEST_CASE("setMetadata: the counter rises and never falls", "[tree][metadata]") {
    constexpr auto sequential = static_cast<std::int32_t>(create_mode::persistent_sequential);
    leader here;
    REQUIRE(here.create("/queue") == errc::ok);
    REQUIRE(set_metadata(here, counter_of("/queue", 41)) == errc::ok);
    REQUIRE(set_metadata(here, counter_of("/queue", 7)) == errc::ok);
    CHECK(here.in_flight.back().changes == std::vector<tree::change>{tree::checked{}});
    REQUIRE(here.create("/queue/n-", sequential) == errc::ok);
    here.apply_all();
    here.restart();
    CHECK(here.has("/queue/n-0000000041"));
    CHECK(here.nodes->find("/queue").value().head.next_sequence() == 42);
}

TEST_CASE("createCopy: the counter advances only where it must", "[tree][metadata]") {
    constexpr auto sequential = static_cast<std::int32_t>(create_mode::persistent_sequential);
    leader here;
    const auto counter_after_copy = [&here](bytes_view path, std::int32_t flags) {
        REQUIRE(here.create(path, flags, "", opcode::create_copy) == errc::ok);
        here.apply_all();
        return here.nodes->find("/queue").value().head.next_sequence();
    };
    REQUIRE(here.create("/queue") == errc::ok);
    REQUIRE(set_metadata(here, counter_of("/queue", 2)) == errc::ok);
    CHECK(counter_after_copy("/queue/a", 0) == 2);
    CHECK(counter_after_copy("/queue/n-", sequential) == 3);
    CHECK(counter_after_copy("/queue/b", 0) == 3);
    CHECK(counter_after_copy("/queue/c", 0) == 4);
}

TEST_CASE("setMetadata: a new mode gives the state of a znode created so", "[tree][metadata]") {
    leader here;
    REQUIRE(here.create("/a", 0, "data") == errc::ok);
    REQUIRE(here.create("/a/child") == errc::ok);
    here.apply_all();
    stat expected = here.stat_of("/a");
    for (const lifetime life : {as_container, lifetime{}}) {
        REQUIRE(set_metadata(here, mode_of("/a", life)) == errc::ok);
        here.apply_all();
        ++expected.aversion;
        CHECK(here.nodes->find("/a").value().head.life() == life);
        CHECK(here.stat_of("/a") == expected);
        CHECK(here.data("/a") == "data");
    }
}

TEST_CASE("setMetadata: invalid requests are refused", "[tree][metadata]") {
    leader here;
    REQUIRE(here.create("/a") == errc::ok);
    REQUIRE(here.create("/e", static_cast<std::int32_t>(create_mode::ephemeral)) == errc::ok);
    CHECK(set_metadata(here, counter_of("/missing", 1)) == errc::no_node);
    CHECK(set_metadata(here, counter_of("a", 1)) == errc::bad_arguments);
    CHECK(set_metadata(here, {"/a", 4, 0, {}}) == errc::bad_arguments);
    CHECK(set_metadata(here, mode_of("/e", {})) == errc::bad_arguments);
    CHECK(set_metadata(here, mode_of("/a", {create_mode::ephemeral, 0})) == errc::bad_arguments);
    CHECK(set_metadata(here, mode_of("/", as_container)) == errc::bad_arguments);
    CHECK(set_metadata(here, mode_of("/zookeeper/quota", as_container)) == errc::bad_arguments);
    constexpr auto ttl = create_mode::persistent_ttl;
    CHECK(set_metadata(here, mode_of("/a", {ttl, 0})) == errc::bad_arguments);
    CHECK(set_metadata(here, mode_of("/a", {ttl, 1000})) == errc::unimplemented);
}

TEST_CASE("setMetadata: it needs ADMIN and for a mode also DELETE", "[tree][metadata]") {
    const auto all_but = [](std::int32_t missing) {
        return std::vector<acl_record>{{permission::all & ~missing, "world", "anyone"}};
    };
    leader here;
    REQUIRE(here.create("/p") == errc::ok);
    REQUIRE(here.create("/p/a") == errc::ok);
    REQUIRE(here.set_access("/p", all_but(permission::remove)) == errc::ok);
    CHECK(set_metadata(here, mode_of("/p/a", as_container)) == errc::no_auth);
    CHECK(set_metadata(here, counter_of("/p/a", 1)) == errc::ok);
    REQUIRE(here.set_access("/p/a", all_but(permission::admin)) == errc::ok);
    CHECK(set_metadata(here, counter_of("/p/a", 2)) == errc::no_auth);

    here.prepare.begin();
    const create_request locked{"/locked", {}, all_but(permission::admin), 0};
    REQUIRE(here.prepare.create(opcode::create, locked, -1, here.by()));
    CHECK(here.prepare.set(counter_of("/locked", 2), here.by()));
}

} // namespace conclave::test::metadata
