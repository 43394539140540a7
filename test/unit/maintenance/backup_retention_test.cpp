#include "server/tools/maintenance/backup_retention.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::maintenance;

namespace {

constexpr std::int64_t one_day_ms = 86'400'000;

backup_manifest taken_on(const std::vector<std::int64_t>& days) {
    backup_manifest made;
    for (std::int64_t number = 0; const std::int64_t day : days) {
        made.series.emplace_back().snapshot.file =
            "snapshot-" + std::to_string(day * one_day_ms + ++number);
    }
    return made;
}

using series_places = std::vector<std::size_t>;

} // namespace

TEST_CASE("retention: the last snapshots and the first of each recent day stay", "[backup]") {
    CHECK(expired_series(taken_on({1}), 1).empty());
    CHECK(expired_series(taken_on({1, 2, 3}), 3).empty());
    CHECK(expired_series(taken_on({1, 2, 3, 4}), 3) == series_places{0});
    CHECK(expired_series(taken_on({1, 2, 2, 3, 3, 3, 3}), 2) == series_places{0, 2, 4});
}

TEST_CASE("retention: an outage or a wrong clock counts as one day", "[backup]") {
    CHECK(expired_series(taken_on({1, 2, 3, 9'000}), 3) == series_places{0});
    CHECK(expired_series(taken_on({1, 2, 9'000, 3}), 3) == series_places{0});
}

TEST_CASE("retention: a new day or large increments need a snapshot", "[backup]") {
    constexpr std::int64_t limit = std::int64_t{256} << 20;
    backup_manifest manifest = taken_on({5});
    backup_series& series = manifest.series.back();
    series.logs.emplace_back().size_bytes = limit;
    CHECK_FALSE(is_snapshot_due(manifest, 6 * one_day_ms - 1));
    CHECK(is_snapshot_due(manifest, 6 * one_day_ms));
    series.logs.emplace_back().size_bytes = 1;
    CHECK(is_snapshot_due(manifest, 5 * one_day_ms));
    series.snapshot.size_bytes = limit + 1;
    CHECK_FALSE(is_snapshot_due(manifest, 5 * one_day_ms));
}
