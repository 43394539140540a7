#include "server/tools/from_zookeeper/takeover/ensemble_review.hpp"
#include "server/tools/from_zookeeper/takeover/listener_review.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <bit>

namespace conclave::takeover::preflight_test {

namespace {

using Catch::Contains;

tcp_socket listening(std::string host, std::uint16_t port) {
    return {{std::move(host), port}, {}, true};
}

tcp_socket connected(std::string host, std::uint16_t port) {
    return {{std::move(host), port}, "192.0.2.9", false};
}

new_server server_with(const std::string& plain, const std::string& secure = {}) {
    new_server made;
    made.has_default_address = plain == "default";
    made.has_default_secure_address = secure == "default";
    made.listeners = {{made.has_default_address ? "127.0.0.1" : plain, 2181}};
    if (!secure.empty()) {
        made.secure_listeners = {{made.has_default_secure_address ? "127.0.0.1" : secure, 2281}};
    }
    return made;
}

/// Returns "problem: ...", "note: ...", or an empty text.
std::string verdict(
    const new_server& own,
    const std::vector<tcp_socket>& sockets,
    const std::string& old_host = "192.0.2.1"
) {
    const server_list old =
        parse_members(fmt::format("server.1={}:2888:3888", old_host), {}).value();
    const findings found = review_listeners(old, own, sockets);
    CHECK(found.failed.contains(check::listeners) == !found.objections.empty());
    if (!found.objections.empty()) {
        return "problem: " + found.objections.front();
    }
    return found.notes.empty() ? "" : "note: " + found.notes.front();
}

status ready_server(std::int64_t id) {
    status made;
    made.state = "following";
    made.is_ready = true;
    made.server_id = id;
    made.new_ensemble = "server.1=2888 server.2=2888";
    made.checks = {{"copy", true}, {"peer connections", true}};
    made.peer_certificates = {fmt::format("leaf {}", id), "authority"};
    made.peer_authorities = {"authority"};
    return made;
}

} // namespace

TEST_CASE("preflight: each client port must stay reachable by itself") {
    const std::vector both{listening("::", 2181), listening("::", 2281)};
    CHECK(verdict(server_with("::", "::"), both).empty());
    for (const auto& sockets : {both, std::vector<tcp_socket>{}}) {
        CHECK_THAT(
            verdict(server_with("::", "default"), sockets),
            Contains("problem: port 2281") && Contains("secureClientPortAddress")
        );
        CHECK_THAT(verdict(server_with("default", "::"), sockets), Contains("problem: port 2181"));
        CHECK_THAT(verdict(server_with("127.0.0.1", "::"), sockets), Contains("note: port 2181"));
        CHECK_THAT(
            verdict(server_with("default"), sockets, "127.0.0.1"), Contains("note: port 2181")
        );
    }
    CHECK(verdict(
              server_with("127.0.0.1", "::"), {listening("127.0.0.1", 2181), listening("::", 2281)}
    )
              .empty());
}

TEST_CASE("preflight: a narrower address is a problem if a client or a server uses the difference"
) {
    const tcp_socket all = listening("::", 2181);
    CHECK_THAT(
        verdict(server_with("0.0.0.0"), {all, connected("192.0.2.1", 2181)}), Contains("note: ")
    );
    CHECK_THAT(
        verdict(server_with("0.0.0.0"), {all, connected("2001:db8::1", 2181)}),
        Contains("problem: ") && Contains("clientPortAddress=::")
    );
    CHECK_THAT(verdict(server_with("0.0.0.0"), {}, "[2001:db8::1]"), Contains("problem: "));
    CHECK_THAT(
        verdict(server_with("default"), {all, connected("192.0.2.1", 2181)}, "127.0.0.1"),
        Contains("problem: ")
    );
}

TEST_CASE("preflight: a neighbor with the same port number is not compared") {
    CHECK(verdict(
              server_with("192.0.2.1"),
              {listening("192.0.2.2", 2181),
               connected("192.0.2.2", 2181),
               listening("192.0.2.1", 2181)}
    )
              .empty());
}

TEST_CASE("preflight: the kernel's table of sockets gives addresses as clients write them") {
    static_assert(std::endian::native == std::endian::little);
    const std::vector<tcp_socket> found = parse_socket_table(
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  "
        "timeout inode\n"
        "   0: 0100007F:0885 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        "
        "0 71 1\n"
        "   1: 0100007F:0885 0100007F:9C40 06 00000000:00000000 03:00000F00 00000000     0        "
        "0 0 3\n"
        "   0: 0000000000000000FFFF0000010200C0:0885 B80D0120000000000000000001000000:9C40 01 0:0 "
        "00:0 0 0 0 72 1\n"
        "   1: cut off"
    );
    REQUIRE(found.size() == 2);
    CHECK(
        (found[0].local == endpoint{"127.0.0.1", 2181} && found[0].is_listening &&
         found[0].inode == 71)
    );
    CHECK((found[1].local == endpoint{"192.0.2.1", 2181} && !found[1].is_listening));
    CHECK(found[1].remote.host == "2001:db8::1");
}

TEST_CASE("preflight: the command finds servers that could not connect to each other") {
    const std::vector<std::string> names{"a", "b"};
    std::vector servers{ready_server(1), ready_server(2)};
    CHECK(review_ensemble(names, servers).problems.empty());

    SECTION("one does not trust the other") {
        servers[1].peer_certificates = {"leaf 2", "stranger"};
    }
    SECTION("one does not reach the other") {
        servers[0].unreachable_servers = {2};
    }
    const ensemble_review found = review_ensemble(names, servers);
    REQUIRE(found.problems.size() == 1);
    CHECK_THAT(found.problems.front(), Catch::StartsWith("a ") && Contains(" of b."));
    CHECK_THAT(
        preflight::to_table(found.checks),
        Catch::StartsWith("check                 a       b\ncopy                  ok      ok\n") &&
            Contains("\npeer connections      FAILED  ok\n") &&
            Contains("\nlisteners             -       -\n")
    );
}

} // namespace conclave::takeover::preflight_test
