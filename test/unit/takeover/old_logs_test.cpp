#include "server/tools/from_zookeeper/takeover/old_members.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::takeover {

namespace {

/// Has one voter for each letter of `hosts`.
server_list members_on(std::string_view hosts, int first_id = 1, std::string text = {}) {
    for (int id = first_id; const char host : hosts) {
        text += fmt::format("server.{0}={1}:28{0}:38{0}\n", id++, host);
    }
    return *parse_members(text, {});
}

std::string assignment(const server_list& old, const server_list& replacement) {
    const auto assigned = fence::assign_old_logs(old, replacement);
    if (!assigned) {
        return "none";
    }
    std::string text;
    for (const auto& [reader, log] : *assigned) {
        text += fmt::format("{}<{} ", reader.value, log.value);
    }
    return text;
}

TEST_CASE("old logs: each new voter reads that of its id, or the next one left", "[takeover]") {
    const std::string hosts = GENERATE("abc", "cab", "xyz", "aaa");
    CHECK(assignment(members_on("abc"), members_on(hosts)) == "1<1 2<2 3<3 ");
    CHECK(assignment(members_on("abc"), members_on(hosts, 2)) == "2<2 3<3 4<1 ");
    CHECK(assignment(members_on("abc"), members_on(hosts, 7)) == "7<1 8<2 9<3 ");
}

TEST_CASE("old logs: one each is too few if a quorum could miss a write", "[takeover]") {
    CHECK(assignment(members_on("abcde"), members_on("abc")) == "none");
    CHECK(assignment(members_on("abc"), members_on("abcde")) == "none");
    const std::string weights = "group.1=1:2:3\nweight.1=1\nweight.2=0\nweight.3=0\n";
    CHECK(assignment(members_on("abc"), members_on("abc", 1, weights)) == "none");
}

} // namespace

} // namespace conclave::takeover
