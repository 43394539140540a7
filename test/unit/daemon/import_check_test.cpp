#include "server/daemon/import_check.hpp"
#include "test/unit/log/temporary_directory.hpp"

#include <catch2/catch.hpp>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>

namespace conclave {

namespace {

namespace fs = std::filesystem;

/// The files of a server and of the source of its import, with times that the test chooses.
struct imported_server {
    test::temporary_directory root;
    std::string data = root / "data";
    std::string checkpoint = data + "/conclave/checkpoint/data.mdb";
    fs::file_time_type start = std::chrono::floor<std::chrono::seconds>(
        fs::file_time_type::clock::now() - std::chrono::hours{1}
    );

    void write(const fs::path& file, int minute, const std::string& content = {}) const {
        fs::create_directories(file.parent_path());
        std::ofstream{file} << content;
        fs::last_write_time(file, start + std::chrono::minutes{minute});
    }

    [[nodiscard]] startup::migration_facts facts() const {
        configuration::settings configured;
        configured.data_directory = data;
        startup::migration_facts found;
        read_import_facts(configured, found);
        return found;
    }
};

} // namespace

TEST_CASE("import check: a source that wrote last prevents the start", "[daemon]") {
    const imported_server server;
    const std::string source = server.root / "source";
    std::string later_file = source + "/db";
    server.write(later_file, 1);
    server.write(server.checkpoint, 2);
    SECTION("etcd") {
        server.write(etcd_beside_file(server.data), 3, etcd_beside_text(later_file, true));
    }
    SECTION("ZooKeeper") {
        server.write(source + "/log.1", 1);
        server.write(import_source_file(server.data), 3, import_source_text(zxid{9}, {source}));
        later_file = source + "/log.a";
    }
    SECTION("a ZooKeeper that was running during the import") {
        later_file = source + "/log.1";
        server.write(later_file, 1);
        const std::string note = import_source_text(zxid{9}, {source}) + open_log_text(later_file);
        server.write(import_source_file(server.data), 3, note);
    }
    CHECK(server.facts().bad_import.empty());

    server.write(server.checkpoint, 4);
    server.write(later_file, 5);
    CHECK_THAT(server.facts().bad_import, Catch::Contains(source));

    server.write(server.checkpoint, 6);
    CHECK(server.facts().bad_import.empty());
    CHECK_THAT(server.facts().stray_source, Catch::Contains(source));
}

TEST_CASE("import check: an older snapshot prevents the first start", "[daemon]") {
    const imported_server server;
    const std::string database = server.root / "db";
    server.write(database, 1);
    server.write(server.checkpoint, 2);
    server.write(etcd_beside_file(server.data), 3, etcd_beside_text(database, false));
    CHECK_THAT(server.facts().bad_import, Catch::Contains("older than etcd's data"));
}

} // namespace conclave
