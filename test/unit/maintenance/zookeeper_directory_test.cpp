#include "server/disk/archive/zookeeper_export.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/tools/from_zookeeper/import/import.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"
#include "test/unit/log/temporary_directory.hpp"
#include "test/unit/maintenance/zookeeper_bytes.hpp"

#include <catch2/catch.hpp>

#include <filesystem>
#include <fstream>

using namespace conclave;
using namespace conclave::test;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;

namespace {

namespace fs = std::filesystem;

const std::vector<acl_record> bob_reads{{permission::read, "digest", "bob:x"}};

void write(const fs::path& file, const bytes& octets) {
    fs::create_directories(file.parent_path());
    std::ofstream{file, std::ios::binary} << octets;
}

/// The root and /a, created by transaction 1, as of zxid 3.
snapshot_writer snapshot_at_three() {
    snapshot_writer made;
    made.sessions({{0x77, 4000}}).acls({}).node("", "", {.cversion = 1}).node("/a", "one");
    made.end_of_nodes().seal();
    return made;
}

log_writer log_from(std::int64_t first, std::int64_t last) {
    log_writer made;
    for (std::int64_t at = first; at <= last; ++at) {
        const bytes path = "/n" + std::to_string(at);
        made.add(at, opcode::create, create_body(path, "", false, static_cast<std::int32_t>(at)));
    }
    return made;
}

std::string refusal_of(
    const std::string& data,
    const std::string& log = {},
    zookeeper_log_use use = zookeeper_log_use::required
) {
    const auto read = read_zookeeper_directories(data, log, use);
    return read ? std::string{} : read.error();
}

} // namespace

TEST_CASE("zookeeper directory: the log completes the snapshot", "[directory]") {
    const temporary_directory scratch;
    write(scratch / "data/version-2/snapshot.3", snapshot_at_three().octets());
    std::string log_directory = scratch / "datalog";
    SECTION("from another directory") {
        write(scratch / "datalog/version-2/log.1", log_from(1, 5).octets());
    }
    SECTION("from the same directory") {
        write(scratch / "data/version-2/log.1", log_from(1, 5).octets());
        log_directory.clear();
    }
    SECTION("from several files") {
        write(scratch / "datalog/version-2/log.1", log_from(1, 4).octets());
        write(scratch / "datalog/version-2/log.5", log_from(5, 5).octets());
    }
    SECTION("after files that a power failure left empty") {
        write(scratch / "datalog/version-2/log.1", log_from(1, 5).octets());
        write(scratch / "datalog/version-2/log.2", {});
        write(scratch / "datalog/version-2/log.6", {});
        write(scratch / "data/version-2/snapshot.5", {});
        write(scratch / "data/version-2/snapshot.5.tmp", "half");
    }
    SECTION("with preallocated zeros at its end") {
        write(scratch / "datalog/version-2/log.1", log_from(1, 5).zeros(70'000).octets());
    }
    const auto read = read_zookeeper_directories(scratch / "data", log_directory);
    INFO((read ? std::string{} : read.error()));
    REQUIRE(read);
    CHECK(read->state->last() == zxid{5});
    CHECK(read->replayed_count == 2);
    CHECK(read->state->nodes().contains("/n5"));
}

TEST_CASE("zookeeper directory: both can be named with or without version-2", "[directory]") {
    const temporary_directory scratch;
    write(scratch / "data/version-2/snapshot.3", snapshot_at_three().octets());
    write(scratch / "datalog/version-2/log.1", log_from(1, 5).octets());
    fs::create_directory_symlink(scratch / "data", scratch / "link");
    const std::pair<std::string, std::string> forms[] = {
        {scratch / "data/", scratch / "datalog/"},
        {scratch / "data/version-2", scratch / "datalog/version-2/"},
        {scratch / "link", scratch / "datalog"},
        {scratch / "datalog", scratch / "data"}};
    for (const auto& [data, log] : forms) {
        INFO(data << " " << log);
        CHECK(refusal_of(data, log).empty());
    }
}

TEST_CASE("zookeeper directory: a snapshot without its log is refused", "[directory]") {
    const temporary_directory scratch;
    const fs::path snapshot = scratch / "data/version-2/snapshot.3";
    write(snapshot, snapshot_at_three().octets());
    SECTION("no log") {
        CHECK_THAT(refusal_of(scratch / "data"), Contains("dataLogDir"));
    }
    SECTION("a log that ends before the snapshot") {
        write(scratch / "data/version-2/log.1", log_from(1, 2).octets());
        CHECK_THAT(
            refusal_of(scratch / "data"),
            Contains("ends at zxid 0x2") && Contains("0x3") && Contains("dataLogDir")
        );
    }
    SECTION("a log that ends before what the snapshot holds") {
        snapshot_writer fuzzy;
        fuzzy.sessions({}).acls({}).node("", "").node("/a", "", {.mzxid = 6}).end_of_nodes().seal();
        write(snapshot, fuzzy.octets());
        write(scratch / "data/version-2/log.1", log_from(1, 5).octets());
        CHECK_THAT(refusal_of(scratch / "data"), Contains("newest part of the log is missing"));
    }
    SECTION("a log that ends before a newer snapshot that is damaged") {
        write(scratch / "data/version-2/snapshot.9", "damaged");
        write(scratch / "data/version-2/log.1", log_from(1, 5).octets());
        CHECK_THAT(refusal_of(scratch / "data"), Contains("newest part of the log is missing"));
    }
    SECTION("a log directory that does not exist") {
        CHECK_THAT(refusal_of(scratch / "data", scratch / "typo"), Contains("cannot be read"));
    }
}

TEST_CASE("zookeeper directory: a snapshot without its log is read on request", "[directory]") {
    const temporary_directory scratch;
    const std::string snapshot = scratch / "data/version-2/snapshot.3";
    write(snapshot, snapshot_at_three().octets());
    CHECK(refusal_of(scratch / "data", {}, zookeeper_log_use::ignored).empty());
    const auto by_name = read_zookeeper_directories(snapshot, {});
    REQUIRE(by_name);
    CHECK(by_name->state->last() == zxid{3});
    write(scratch / "exported", small_snapshot().last_zxid(9).seal().octets());
    const auto without_zxid = read_zookeeper_directories(scratch / "exported", {});
    REQUIRE(without_zxid);
    CHECK(without_zxid->state->last() == zxid{9});
}

TEST_CASE("zookeeper directory: a snapshot exported by Conclave needs no log", "[directory]") {
    const temporary_directory scratch;
    snapshot_writer made{archive::exported_database};
    made.sessions({}).acls({}).node("", "").node("/a", "one").end_of_nodes().seal();
    write(scratch / "data/snapshot.3", made.octets());
    CHECK(refusal_of(scratch / "data").empty());
    write(scratch / "data/snapshot.9", "damaged");
    CHECK_THAT(refusal_of(scratch / "data"), Contains("no transaction log"));
}

TEST_CASE("zookeeper directory: a leader's first snapshot may precede its log", "[directory]") {
    const temporary_directory scratch;
    write(scratch / "data/snapshot.200000000", snapshot_at_three().octets());
    log_writer log;
    log.add(zxid{epoch{1}, 1}.value, opcode::create, create_body("/a", "one", false, 1));
    write(scratch / "data/log.100000001", log.octets());
    CHECK(refusal_of(scratch / "data").empty());
}

TEST_CASE("zookeeper directory: the log completes an ACL that the snapshot lacks", "[directory]") {
    const temporary_directory scratch;
    snapshot_writer fuzzy;
    fuzzy.sessions({}).acls({}).node("", "").node("/late", "", {.czxid = 4, .mzxid = 4}, 7);
    fuzzy.end_of_nodes().seal();
    write(scratch / "data/snapshot.3", fuzzy.octets());
    log_writer log = log_from(1, 3);
    SECTION("in the transaction that created the node") {
        log.add(4, opcode::create, jute_of(bytes_view{"/late"}, bytes_view{}, bob_reads, false, 4));
    }
    SECTION("in one that changed it") {
        log.add(4, opcode::set_acl, jute_of(bytes_view{"/late"}, bob_reads, std::int32_t{1}));
    }
    write(scratch / "data/log.1", log.octets());
    const auto read = read_zookeeper_directories(scratch / "data", {});
    INFO((read ? std::string{} : read.error()));
    REQUIRE(read);
    CHECK(*read->state->nodes().at("/late").acl == jute_of(bob_reads));
}

TEST_CASE("zookeeper directory: an ACL missing in snapshot and log is an error", "[directory]") {
    const temporary_directory scratch;
    snapshot_writer fuzzy;
    fuzzy.sessions({}).acls({}).node("", "").node("/late", "", {}, 7).node("/later", "", {}, 8);
    fuzzy.end_of_nodes().seal();
    write(scratch / "data/snapshot.3", fuzzy.octets());
    write(scratch / "data/log.1", log_from(1, 4).octets());
    CHECK_THAT(refusal_of(scratch / "data"), Contains("ACL of 2 nodes (/late, /later)"));
}

TEST_CASE(
    "zookeeper directory: a log from the first transaction needs no snapshot", "[directory]"
) {
    const temporary_directory scratch;
    write(scratch / "data/log.1", log_from(1, 4).octets());
    write(scratch / "data/log.5", log_from(5, 6).octets());
    SECTION("no snapshot") {}
    SECTION("a damaged snapshot") {
        write(scratch / "data/snapshot.4", "damaged");
    }
    const auto read = read_zookeeper_directories(scratch / "data", {});
    INFO((read ? std::string{} : read.error()));
    REQUIRE(read);
    CHECK(read->snapshot.empty());
    CHECK(read->replayed_count == 6);
    CHECK(read->state->nodes().size() == 4 + 6);
}

TEST_CASE("zookeeper directory: a log from a later transaction needs a snapshot", "[directory]") {
    const temporary_directory scratch;
    write(scratch / "data/log.2d", log_from(0x2d, 0x30).octets());
    CHECK_THAT(refusal_of(scratch / "data"), Contains("begins with zxid 0x2d"));
    CHECK_THAT(refusal_of(scratch.path()), Contains("no snapshot of ZooKeeper"));
}

TEST_CASE(
    "zookeeper import: servers that stopped at one zxid import the same state", "[directory]"
) {
    const temporary_directory scratch;
    txnlog::posix_file_system files;
    std::vector<import_report> reports;
    std::vector<bytes> keys;
    for (const std::int64_t started_ms : {1000, 2000}) {
        const std::string name = std::to_string(started_ms);
        snapshot_writer made;
        made.sessions({}).acls({}).node("", "").node("/a", "one").node("/zookeeper", "");
        made.node("/zookeeper/quota", "");
        made.node("/zookeeper/config", "server.1=" + name, {.mtime_ms = started_ms, .version = -1});
        made.end_of_nodes().seal();
        write(scratch / name + "/snapshot.1", made.octets());
        write(scratch / name + "/log.1", log_from(1, 1).octets());
        const std::string into = scratch / "into-" + name;
        const auto report = import_zookeeper(files, scratch / name, {}, {into, {}});
        INFO((report ? std::string{} : report.error()));
        REQUIRE(report);
        reports.push_back(*report);
        const auto built = checkpoint_builder::open(into + "/conclave/checkpoint");
        REQUIRE(built);
        keys.push_back((*built)->history()->password_key);
    }
    CHECK(reports[0].digest == reports[1].digest);
    CHECK(keys[0] == keys[1]);
}
