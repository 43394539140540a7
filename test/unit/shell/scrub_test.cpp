#include "client/shell/commands/scrub.hpp"

#include <catch2/catch.hpp>

namespace scrub_test {

using conclave::shell::json;
using conclave::shell::commands::scrub_result;

TEST_CASE("scrub: only a complete pass without a finding is a success", "[shell][scrub]") {
    json before = json::parse(
        R"({"started_at_ms": 5, "has_checksums": true, "pass_count": 1, "damage_count": 1,
            "last_pass": {"is_complete": true, "checkpoint_bytes": 4096, "took_ms": 3}})"
    );
    json now = before;
    const auto failure = [&] {
        const auto ended = scrub_result("s", before, now, 2);
        REQUIRE(ended);
        return *ended ? std::string{} : ended->error().text;
    };
    CHECK_FALSE(scrub_result("s", before, now, 2));
    now["pass_count"] = 2;

    SECTION("an earlier finding does not count") {
        CHECK(failure().empty());
    }
    SECTION("a finding") {
        now["damage_count"] = 2;
        now["last_damage"] = "page 7 is damaged";
        CHECK_THAT(failure(), Catch::Contains("page 7 is damaged"));
    }
    SECTION("a restart") {
        now["started_at_ms"] = 6;
        CHECK_THAT(failure(), Catch::Contains("damage") && Catch::Contains("see its log"));
    }
    SECTION("no checksums") {
        before["has_checksums"] = false;
        now["last_pass"]["is_complete"] = false;
        CHECK_THAT(failure(), Catch::Contains("no checksums yet"));
    }
}

} // namespace scrub_test
