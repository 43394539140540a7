#include "server/disk/log/data_directory.hpp"
#include "server/disk/log/log_relocation.hpp"
#include "test/unit/log/log_fixture.hpp"

using namespace conclave;
using namespace conclave::test;
using namespace conclave::txnlog;

namespace {

const std::string inner_log = "/data/conclave/log";
const std::string outer_log = "/disk/conclave/log";

data_directory_options options_with(const std::string& log_data) {
    data_directory_options given;
    given.data_directory = "/data";
    given.log_data_directory = log_data;
    given.pid = 4711;
    given.fresh = {make_id(0x10), make_id(0x20)};
    return given;
}

/// A server that has written to a log of several segments in its data directory, and was stopped.
struct used_files : memory_file_system {
    used_files() {
        CONCLAVE_ASSERT(!make_directory("/data"));
        CONCLAVE_ASSERT(!make_directory("/disk"));
        CONCLAVE_ASSERT(!make_directory("/other"));
        data_directory opened = data_directory::open(*this, options_with(""));
        auto log = log_writer::open(*this, opened.log_path(), small_log(), {});
        REQUIRE(log);
        opened.note_log_begun(*this);
        for (std::int64_t id = 1; id <= 60; ++id) {
            REQUIRE_FALSE(append_synced(*log, id));
        }
        written = read_log(*this, {}, inner_log).records;
        REQUIRE(written.size() == 60);
    }

    std::vector<kept_record> written;
};

/// As a server starts.
void start(file_system& files, const std::string& log_data) {
    data_directory opened = data_directory::open(files, options_with(log_data));
    opened.note_log_begun(files);
}

bool try_to_start(file_system& files, const std::string& log_data) {
    try {
        start(files, log_data);
        return true;
    } catch (const data_directory_error&) {
        return false;
    }
}

std::string elsewhere(file_system& files, const data_directory& opened) {
    return find_log_elsewhere(files, {opened.path(), opened.log_path(), opened.identity().storage});
}

} // namespace

TEST_CASE("log relocation: the log follows a new dataLogDir", "[log][relocation]") {
    used_files files;
    start(files, "/disk");
    CHECK(read_log(files, {}, outer_log).records == files.written);
    CHECK(files.list(inner_log)->empty());
    start(files, "/disk");
    CHECK(read_log(files, {}, outer_log).records == files.written);
}

TEST_CASE("log relocation: a crash anywhere in the move loses nothing", "[log][relocation]") {
    std::size_t crash_count = 0;
    for (std::size_t step = 0;; ++step) {
        used_files files;
        files.crash_at(files.operation_count() + step);
        if (try_to_start(files, "/disk")) {
            break;
        }
        ++crash_count;
        const auto kind = step % 3 == 0   ? survival::kind::nothing
                          : step % 3 == 1 ? survival::kind::everything
                                          : survival::kind::by_chance;
        files.power_loss({kind, step});
        INFO("step " << step);
        REQUIRE(try_to_start(files, "/disk"));
        REQUIRE(read_log(files, {}, outer_log).records == files.written);
        REQUIRE(files.list(inner_log)->empty());
    }
    CHECK(crash_count > 50); // the loop reaches the copies and the removal
}

TEST_CASE("log relocation: a move is not finished without its volume", "[log][relocation]") {
    used_files files;
    files.put(outer_log + "/unrelated", "");
    files.put("/data/conclave/log-moved", outer_log + "\n");
    CHECK_THROWS_WITH(start(files, "/disk"), Catch::Contains("mount the volume"));
    CHECK(read_log(files, {}, inner_log).records == files.written);
}

TEST_CASE("log relocation: an error leaves the log where it was", "[log][relocation]") {
    used_files files;
    files.set_fault([](const operation_view& next) {
        const bool is_copy = next.kind == file_operation::write && next.path.starts_with(outer_log);
        return is_copy ? std::make_error_code(std::errc::no_space_on_device) : std::error_code{};
    });
    CHECK_FALSE(try_to_start(files, "/disk"));
    files.clear_fault();
    start(files, {});
    CHECK(read_log(files, {}, inner_log).records == files.written);
}

TEST_CASE("log relocation: a log that is lost is not replaced by an old one", "[log][relocation]") {
    used_files files;
    start(files, "/disk");
    const auto names = files.list(outer_log);
    for (const std::string& name : *names) {
        const std::string path = join_path(outer_log, name);
        files.put(join_path(inner_log, name), files.content(path));
        files.erase(path);
    }
    const data_directory opened = data_directory::open(files, options_with("/disk"));
    CHECK(files.list(opened.log_path())->empty());
    CHECK(opened.has_begun_log());
    CHECK(elsewhere(files, opened).empty());
}

TEST_CASE("log relocation: the dataLogDir of the last start is known", "[log][relocation]") {
    used_files files;
    start(files, "/disk");
    for (const std::string log_data : {"", "/other"}) {
        const data_directory opened = data_directory::open(files, options_with(log_data));
        CHECK(elsewhere(files, opened) == outer_log);
    }
    const data_directory opened = data_directory::open(files, options_with("/disk"));
    CHECK(elsewhere(files, opened).empty());
}
