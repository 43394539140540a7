/// The admin endpoint and the members of the ensemble: texts that tell where they are.
#include "client/shell/admin_endpoint.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/ensemble_members.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::shell;

TEST_CASE("admin endpoint: an address is read and written alike", "[shell][admin]") {
    for (const std::string text :
         {"zk1:2180", "https://zk1:2180", "[::1]:2180", "[fe80::1%lo]:2180"}) {
        INFO(text);
        const auto parsed = parse_admin_endpoint(text);
        REQUIRE(parsed);
        CHECK(to_string(*parsed) == text);
    }
    CHECK(to_string(*parse_admin_endpoint("zk1")) == "zk1:2180");
    CHECK(to_string(*parse_admin_endpoint("http://zk1:80/console")) == "zk1:80");
}

TEST_CASE("admin endpoint: another text is refused", "[shell][admin]") {
    for (const std::string text :
         {"", ":2180", "zk1:", "zk1:port", "zk1:0", "zk1:70000", "zk1:99999", "zk1:218O"}) {
        INFO(text);
        CHECK_FALSE(parse_admin_endpoint(text));
    }
}

TEST_CASE("admin endpoint: a server says who it is", "[shell][admin]") {
    const server_identity said = identity_in("Server: 2\nAdmin: 127.0.0.1:2180\n");
    CHECK(said.id == "2");
    CHECK(said.admin == "127.0.0.1:2180");
    CHECK(identity_in("").id.empty());
}

TEST_CASE("members: each server line is one", "[shell][members]") {
    const auto members = parse_members("server.1=zk1:2888:3888:participant;2181\n"
                                       "server.2=zk2:2888:3888:observer;10.0.0.2:2182\n"
                                       "server.3=zk3:2888:3888:participant\n"
                                       "version=100000000\n");
    REQUIRE(members.size() == 3);
    CHECK(members[0].client_address == client::server_address{"zk1", 2181});
    CHECK(members[1].client_address == client::server_address{"10.0.0.2", 2182});
    CHECK(members[2].id == "3");
    CHECK(members[2].peer_address == "zk3:2888");
    CHECK_FALSE(members[2].client_address);
}

TEST_CASE("progress: it tells how much is left", "[shell][progress]") {
    using commands::progress_text;
    const std::chrono::seconds since{6};
    CHECK(progress_text("copied", 1234, 0, since) == "copied 1,234 nodes");
    CHECK(
        progress_text("imported", 120'000, 200'000, since) ==
        "imported 120,000 of 200,000 nodes, 60 %, 4 s left"
    );
    CHECK(progress_text("removed", 20, 10, since) == "removed 20 of 20 nodes, 100 %, 0 s left");
}
