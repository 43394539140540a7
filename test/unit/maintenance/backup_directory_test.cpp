/// What may be removed from the directory of a backup, and what is refused.
#include "server/tools/maintenance/backup_directory.hpp"
#include "test/unit/log/temporary_directory.hpp"

#include <catch2/catch.hpp>

#include <filesystem>
#include <fstream>
#include <unistd.h>

using namespace conclave;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;

namespace {

namespace fs = std::filesystem;
using purpose = backup_directory::purpose;

void put(const fs::path& file, const std::string& text = "x") {
    fs::create_directories(file.parent_path());
    std::ofstream{file} << text;
}

std::string manifest_with(const std::string& snapshot) {
    backup_manifest made;
    made.series.emplace_back().snapshot.file = snapshot;
    return to_json(made);
}

} // namespace

TEST_CASE("backup directory: without a completed backup nothing is left", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "new"} / "backup";
    {
        const auto opened = backup_directory::open(at, purpose::writing);
        REQUIRE(opened);
        CHECK(fs::exists(at / "backup.json"));
        put(at / "snapshot-1.part"); // received, but its verification has failed
    }
    CHECK_FALSE(fs::exists(at.parent_path()));
    put(at / "of-the-user");
    REQUIRE(backup_directory::open(at, purpose::writing));
    CHECK(std::distance(fs::directory_iterator{at}, {}) == 1);
}

TEST_CASE("backup directory: a damaged manifest is kept", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    put(at / "backup.json", "{");
    put(at / "snapshot-1");
    CHECK_FALSE(backup_directory::open(at, purpose::writing));
    CHECK(fs::exists(at / "backup.json"));
    CHECK(fs::exists(at / "snapshot-1"));
}

TEST_CASE("backup directory: files left by an interrupted backup are removed", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    put(at / "backup.json", manifest_with("snapshot-1"));
    for (const char* const name :
         {"snapshot-1",
          "snapshot-2.part.part",
          "snapshot-4.part",
          "log-5.part",
          "backup.json.part"}) {
        put(at / name);
    }
    put(at / "verifying" / "data.mdb");
    REQUIRE(backup_directory::open(at, purpose::writing));
    CHECK(fs::exists(at / "snapshot-1"));
    for (const char* const name :
         {"snapshot-2.part.part",
          "snapshot-4.part",
          "log-5.part",
          "backup.json.part",
          "verifying"}) {
        INFO(name);
        CHECK_FALSE(fs::exists(at / name));
    }
}

TEST_CASE("backup directory: files that an old manifest lacks stay and are named", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    put(at / "backup.json", manifest_with("snapshot-1"));
    put(at / "snapshot-1");
    CHECK(backup_directory::open(at, purpose::writing)->describe_unlisted_files().empty());
    put(at / "log-2");
    put(at / "snapshot-3");
    CHECK_THAT(
        backup_directory::open(at, purpose::writing)->describe_unlisted_files(),
        Contains("does not list log-2 and 1 more")
    );
    CHECK(fs::exists(at / "log-2"));
    CHECK(fs::exists(at / "snapshot-3"));
}

TEST_CASE("backup directory: files that do not belong to a backup stay", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    const char* const names[] = {
        "log-2026/january.log",
        "log-rotate.conf",
        "snapshot-old/data",
        "snapshot-",
        "photo.part",
        "verifying-notes"};
    for (const char* const name : names) {
        put(at / name);
    }
    REQUIRE(backup_directory::open(at, purpose::writing));
    REQUIRE(backup_directory::open(at, purpose::writing)); // once it holds a manifest
    for (const char* const name : names) {
        INFO(name);
        CHECK(fs::exists(at / name));
    }
}

TEST_CASE("backup directory: a missing manifest is an error and no file is removed", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    put(at / "snapshot-1764270903250");
    put(at / "log-1764270963250");
    for (const purpose of : {purpose::writing, purpose::reading}) {
        const auto opened = backup_directory::open(at, of);
        REQUIRE_FALSE(opened);
        CHECK_THAT(opened.error(), Contains("no backup.json"));
    }
    CHECK(fs::exists(at / "snapshot-1764270903250"));
    CHECK(fs::exists(at / "log-1764270963250"));
}

TEST_CASE(
    "backup directory: an unreadable manifest is an error and no file is removed", "[backup]"
) {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    put(at / "snapshot-1");
    // The link leads to itself, which is an error even for root.
    fs::create_symlink("backup.json", at / "backup.json");
    const auto opened = backup_directory::open(at, purpose::writing);
    REQUIRE_FALSE(opened);
    CHECK_THAT(opened.error(), Contains("cannot read"));
    CHECK(fs::exists(at / "snapshot-1"));
}

TEST_CASE("backup directory: a manifest without series is no backup", "[backup]") {
    const test::temporary_directory scratch;
    const fs::path at = fs::path{scratch / "backup"};
    REQUIRE(backup_directory::open(at, purpose::writing));
    const auto opened = backup_directory::open(at, purpose::reading);
    REQUIRE_FALSE(opened);
    CHECK_THAT(opened.error(), Contains("there is no backup"));
}
