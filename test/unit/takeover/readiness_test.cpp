#include "server/tools/from_zookeeper/takeover/census.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/renumbering.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::takeover {

namespace {

using Catch::Contains;

new_server usual_server() {
    new_server made;
    made.acl_schemes = {"world", "ip", "digest"};
    made.request_size_max = 1 << 20;
    made.digest_size = 28;
    return made;
}

void count_node(census& in, bytes_view scheme, bytes_view id, int sign = 1) {
    bytes acl;
    jute::writer{acl}(std::vector<acl_record>{{31, scheme, id}});
    maintenance::zookeeper_node node;
    node.acl = &acl;
    in.count("/node", node, sign);
}

std::string problems_of(const census& counted, const new_server& server) {
    return fmt::format("{}", fmt::join(counted.review(server).objections, "\n"));
}

std::string difference_of(const std::string& wanted, const std::string& configured) {
    return describe_difference(
        *parse_members(wanted, "0.0.0.0"), *parse_members(configured, "0.0.0.0")
    );
}

} // namespace

TEST_CASE("readiness: a scheme that the new server lacks is a problem while an ACL has it") {
    const bytes scheme = GENERATE("sasl", "x509", "custom");
    census counted;
    count_node(counted, scheme, "kafka");
    new_server server = usual_server();
    CHECK_THAT(problems_of(counted, server), Contains("scheme " + scheme));
    CHECK(counted.review(std::nullopt).objections.empty());
    count_node(counted, scheme, "kafka", -1);
    CHECK(problems_of(counted, server).empty());
    count_node(counted, scheme, "kafka");
    server.acl_schemes.insert(scheme);
    CHECK(problems_of(counted, server).empty());
}

TEST_CASE("readiness: the ids in the ACLs show how ZooKeeper shortens Kerberos principals") {
    const auto problems = [](bytes_view id, principal_rules rules) {
        census counted;
        count_node(counted, "sasl", id);
        new_server server = usual_server();
        server.acl_schemes.insert("sasl");
        server.principals = rules;
        return problems_of(counted, server);
    };
    CHECK_THAT(problems("hbase", {false, false}), Contains("removeRealmFromPrincipal=true"));
    CHECK_THAT(problems("hbase@R", {false, true}), Contains("removeRealmFromPrincipal=false"));
    CHECK_THAT(problems("hbase/h@R", {true, false}), Contains("removeHostFromPrincipal=false"));
    CHECK(problems("hbase", {true, true}).empty());
    CHECK(problems("hbase/h@R", {false, false}).empty());
}

TEST_CASE("readiness: the size of the hashes in the ACLs shows ZooKeeper's digest algorithm") {
    census counted;
    count_node(counted, "digest", "app:plain");
    CHECK(problems_of(counted, usual_server()).empty());
    count_node(counted, "digest", "app:" + bytes(44, 'A'));
    CHECK_THAT(problems_of(counted, usual_server()), Contains("digestAlg=SHA256"));
}

TEST_CASE("readiness: a hard quota gets a note unless the new server enforces it") {
    census counted;
    maintenance::zookeeper_node limits;
    limits.data = "count=-1,bytes=-1=;countHardLimit=5";
    counted.count("/zookeeper/quota/a/zookeeper_limits", limits, 1);
    new_server server = usual_server();
    REQUIRE(counted.review(server).notes.size() == 1);
    CHECK_THAT(counted.review(server).notes.front(), Contains("enforceQuota=true"));
    server.enforces_quotas = true;
    CHECK(counted.review(server).notes.empty());
}

TEST_CASE("readiness: ids that are too high get free ones and are recognized by address") {
    const server_list old = *parse_members(
        "server.1=127.0.0.1:1:9\nserver.256=127.0.0.2:1:9:observer\nserver.1001=127.0.0.3:1:9\n"
        "server.1002=127.0.0.4:1:9\ngroup.1=1:1001:1002\nweight.1002=2",
        "0.0.0.0"
    );
    const renumbering chosen{old};
    server_list replacement = chosen(old);
    CHECK(
        members_text(replacement) ==
        "server.1=127.0.0.1:1:9:participant\nserver.2=127.0.0.3:1:9:participant\n"
        "server.3=127.0.0.4:1:9:participant\nserver.4=127.0.0.2:1:9:observer\n"
        "group.1=1:2:3\nweight.3=2\n"
    );
    CHECK(is_replaced_in_place(renumbering{old, replacement}(old), replacement));
    CHECK(renumbering{replacement, old}(replacement) == old);
    replacement.servers.at(server_id{3}).addresses.front().host = "0.0.0.0";
    CHECK(renumbering{old, replacement}.changes() == chosen.changes());
    replacement.servers.at(server_id{3}).addresses.front().host = "127.0.0.5";
    CHECK(renumbering{old, replacement}(server_id{1002}) == server_id{1002});
}

TEST_CASE("readiness: members on the same hosts must agree in all that a reconfig can change") {
    const std::string first = "server.1=127.0.0.1:11:12\n";
    const std::string both = first + "server.2=127.0.0.1:21:22;2181\n";
    CHECK(difference_of(both, both).empty());
    CHECK(difference_of(both, first + "server.2=0.0.0.0:21:22\n").empty());
    CHECK(difference_of(both, "server.1=127.0.0.1:31:32\n").empty());
    CHECK(difference_of(first, both) == "remove server.2");
    for (const char* other :
         {"",
          "server.2=127.0.0.1:21:22:observer;2181",
          "server.2=127.0.0.2:21:22;2181",
          "server.2=127.0.0.1:29:22;2181",
          "server.2=127.0.0.1:21:22;2182"}) {
        CHECK_THAT(difference_of(both, first + other), Contains("write server.2=127.0.0.1:21:22"));
    }
    CHECK(difference_of(both + "group.1=1:2\nweight.1=1", both + "group.1=2:1").empty());
    CHECK_THAT(
        difference_of(both + "group.1=1:2\nweight.1=0", both + "group.1=1:2"), Contains("weight.N")
    );
}

} // namespace conclave::takeover
