#include "server/tools/maintenance/backup_directory.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;

namespace {

backup_manifest two_series() {
    backup_manifest made;
    made.cluster = "ab12";
    for (std::int64_t number : {1, 2}) {
        backup_series series;
        series.snapshot = {
            "snapshot-" + std::to_string(number),
            {zxid{number * 100}, {7, ~0ULL}},
            5,
            "dd",
            6,
            7,
            8};
        series.logs.push_back(
            {"log-" + std::to_string(number),
             zxid{number * 100},
             {zxid{number * 100 + 9}, {8, 9}},
             1,
             2,
             9}
        );
        made.series.push_back(series);
    }
    return made;
}

std::string edited(const std::string& what, const std::string& by) {
    std::string text = to_json(two_series());
    const std::size_t at = text.find(what);
    REQUIRE(at != std::string::npos);
    return text.replace(at, what.size(), by);
}

} // namespace

TEST_CASE("backup manifest: a written manifest reads back unchanged", "[manifest]") {
    const auto read = parse_manifest(to_json(two_series()));
    REQUIRE(read);
    CHECK(to_json(*read) == to_json(two_series()));
    CHECK(read->series.back().end().at == zxid{209});
    CHECK(read->series.front().snapshot.at.chain.low == ~0ULL);
}

TEST_CASE("backup manifest: one without numbers of keys is read", "[manifest][format]") {
    const auto read = parse_manifest(edited(",\n        \"key_count\": 8", ""));
    REQUIRE(read);
    CHECK(read->series.front().snapshot.key_count == 0);
    CHECK(read->series.back().snapshot.key_count == 8);
}

TEST_CASE("backup manifest: an invalid manifest is refused", "[manifest][hostile]") {
    CHECK_FALSE(parse_manifest("{"));
    CHECK_FALSE(parse_manifest("[]"));
    CHECK_FALSE(parse_manifest("{}"));
    CHECK_THAT(parse_manifest(edited("\"format\": 1", "\"format\": 2")).error(), Contains("later"));
    CHECK_FALSE(parse_manifest(edited("log-1", "../log-1")));
    CHECK_FALSE(parse_manifest(edited("snapshot-1", ".")));
    CHECK_FALSE(parse_manifest(edited("0x64", "64")));
    CHECK_FALSE(parse_manifest(edited("0x64", "0")));
    const auto gap = parse_manifest(edited("\"behind\": \"0x64\"", "\"behind\": \"0x65\""));
    REQUIRE_FALSE(gap);
    CHECK_THAT(gap.error(), Contains("after zxid 0x64 are missing"));
}
