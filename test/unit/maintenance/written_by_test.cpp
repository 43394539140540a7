/// Which transaction of a backup was the last one at a moment, with clocks that were wrong.
#include "server/disk/archive/history_archive_writer.hpp"
#include "server/tools/maintenance/written_by.hpp"
#include "test/unit/log/temporary_directory.hpp"

#include <catch2/catch.hpp>

#include <fstream>

using namespace conclave;
using namespace conclave::maintenance;

namespace {

constexpr std::int64_t hour_ms = 3'600'000;
constexpr std::int64_t noon_ms = 1'760'000'000'000;

/// A backup on disk whose transactions have the zxids 1, 2, 3, ...
class written_backup {
public:
    /// A series that begins with a snapshot at the next zxid.
    written_backup& snapshot(std::int64_t time_ms) {
        backup_series& series = manifest_.series.emplace_back();
        series.snapshot.file = "snapshot-" + std::to_string(++last_);
        series.snapshot.at.at = zxid{last_};
        series.snapshot.time_ms = time_ms;
        std::ofstream{path_ / series.snapshot.file} << "x";
        return *this;
    }

    written_backup& log(const std::vector<std::int64_t>& times_ms) {
        backup_log added;
        added.file = "log-" + std::to_string(last_ + 1);
        added.behind = zxid{last_};
        bytes content;
        archive::history_archive_writer writer{
            content, zxid{last_}, archive::history_content::changes_of_znodes};
        for (const std::int64_t time_ms : times_ms) {
            zab::entry made;
            made.previous = zxid{last_};
            made.at = zxid{++last_};
            made.kind = zab::entry_kind::application;
            made.time_ms = time_ms;
            writer.add(content, zab::to_log_record(made).payload);
        }
        writer.end(content, zxid{last_});
        added.last.at = zxid{last_};
        added.time_ms = times_ms.back();
        std::ofstream{path_ / added.file} << content;
        manifest_.series.back().logs.push_back(added);
        return *this;
    }

    written_backup& damage_newest_log() {
        std::ofstream{path_ / manifest_.series.back().logs.back().file} << "damaged";
        return *this;
    }

    /// 0: there is none.
    [[nodiscard]] std::int64_t last_by(std::int64_t time_ms) const {
        std::ofstream{path_ / "backup.json"} << to_json(manifest_);
        const auto opened = backup_directory::open(path_, backup_directory::purpose::reading);
        REQUIRE(opened);
        return last_written_by(*opened, time_ms).value_or(zxid{}).value;
    }

private:
    test::temporary_directory scratch_;
    std::filesystem::path path_{scratch_ / ""};
    backup_manifest manifest_;
    std::int64_t last_ = 0;
};

} // namespace

TEST_CASE("written by: the last transaction up to a time is found", "[backup][clock]") {
    written_backup backup;
    backup.snapshot(noon_ms).log({noon_ms + 10, noon_ms + 20}).log({noon_ms + 30, noon_ms + 40});
    CHECK(backup.last_by(noon_ms - 1) == 0);
    CHECK(backup.last_by(noon_ms) == 1);
    CHECK(backup.last_by(noon_ms + 19) == 2);
    CHECK(backup.last_by(noon_ms + 20) == 3);
    CHECK(backup.last_by(noon_ms + 39) == 4);
    CHECK(backup.last_by(noon_ms + hour_ms) == 5);
}

TEST_CASE("written by: a later time in between does not end the search", "[backup][clock]") {
    written_backup backup;
    backup.snapshot(noon_ms)
        .log({noon_ms + 10, noon_ms + 24 * hour_ms, noon_ms + 30, noon_ms + 40})
        .log({noon_ms + 50});
    CHECK(backup.last_by(noon_ms + 10) == 2);
    CHECK(backup.last_by(noon_ms + 35) == 4);
    CHECK(backup.last_by(noon_ms + 45) == 5);
}

TEST_CASE(
    "written by: transactions after a snapshot with a later time are found", "[backup][clock]"
) {
    written_backup backup;
    backup.snapshot(noon_ms + 24 * hour_ms).log({noon_ms + 10, noon_ms + 20});
    CHECK(backup.last_by(noon_ms + 15) == 2);
    CHECK(backup.last_by(noon_ms) == 0);
}

TEST_CASE("written by: a transaction from an unset clock is ignored", "[backup][clock]") {
    written_backup backup;
    backup.snapshot(noon_ms).log({noon_ms + 10, noon_ms + 20, 5000, 6000, noon_ms + 30});
    CHECK(backup.last_by(noon_ms + 15) == 2);
    CHECK(backup.last_by(noon_ms + 20) == 3);
    CHECK(backup.last_by(noon_ms + 30) == 6);
}

TEST_CASE("written by: a damaged log counts as a whole", "[backup][clock]") {
    written_backup backup;
    backup.snapshot(noon_ms)
        .log({noon_ms + 10})
        .log({noon_ms + 20, noon_ms + 30})
        .damage_newest_log();
    CHECK(backup.last_by(noon_ms + 9) == 1);
    CHECK(backup.last_by(noon_ms + 25) == 4);
}
