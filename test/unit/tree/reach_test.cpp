#include "server/core/access/decision.hpp"
#include "server/core/access/grants.hpp"
#include "server/core/access/names.hpp"

#include <catch2/catch.hpp>

namespace conclave::access {

namespace {

reach reach_with(bytes_view granted, bytes_view path) {
    const identities who{{"ip", "10.0.0.1"}, {"x509", "CN=a/b%"}};
    return reach_of(who, path, true, [granted](bytes_view record) {
        return record == "/zookeeper/access/grants/x509:CN=a%2Fb%25" ? granted : bytes_view{};
    });
}

} // namespace

TEST_CASE("access: a grant covers whole components", "[access]") {
    CHECK(reach_with("/a/b", "/a/b") == reach::changing);
    CHECK(reach_with("/a/b", "/a/b/c") == reach::changing);
    CHECK(reach_with("/a/b", "/a") == reach::existence);
    CHECK(reach_with("/a/b", "/a/bc") == reach::none);
    CHECK(reach_with("", "/") == reach::existence);
    CHECK(reach_with("\n\n", "/a") == reach::none);
}

TEST_CASE("access: no grant lets a client change its own rights or limits", "[access]") {
    CHECK(reach_with("/", "/zookeeper/access/grants") == reach::none);
    CHECK(reach_with("/zookeeper/access", "/zookeeper/access") == reach::none);
    CHECK(reach_with("/", "/zookeeper") == reach::reading);
    CHECK(reach_with("/", "/zookeeper/config") == reach::reading);
    CHECK(reach_with("/a/b", "/zookeeper/quota/a/b/zookeeper_limits") == reach::reading);
    CHECK(reach_with("/a/b", "/zookeeper/quota/a/zookeeper_stats") == reach::reading);
    CHECK(reach_with("/a/b", "/zookeeper/quota/a") == reach::existence);
    CHECK(reach_with("/a/b", "/zookeeper/quota/c/zookeeper_limits") == reach::none);
}

TEST_CASE("access: a path ends at the first parent that cannot be listed", "[access]") {
    const auto list = [](bytes_view parent) {
        return parent == "/a/closed" ? listing::refused
               : parent == "/a/gone" ? listing::no_node
                                     : listing::allowed;
    };
    CHECK(visible_part("/a/open/x", list) == "/a/open/x");
    CHECK(visible_part("/a/closed/x/y", list) == "/a/closed");
    CHECK(visible_part("/a/gone/x", list) == "/a/gone/x");
    CHECK(visible_part("", list).empty());
}

TEST_CASE("access: a route without a rule refuses even the operator", "[access]") {
    CHECK(authorize({}, {role::operator_}, operation{}) == verdict::not_permitted);
}

} // namespace conclave::access
