/// Old segments that become new ones, with their old content.
#include "server/disk/log/history_reader.hpp"
#include "server/disk/log/log_thread.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "test/unit/log/log_fixture.hpp"
#include "test/unit/log/temporary_directory.hpp"

#include <catch2/catch.hpp>

#include <future>

namespace segment_recycling_test {

using namespace conclave;
using namespace conclave::test;
using namespace conclave::txnlog;

namespace {

/// Batches 1 to 16 have filled the first segment, and 17 to 32 the second. Batch 33 begins the
/// third one in the file of the first.
struct recycled_log {
    recycled_log() {
        for (std::int64_t id = 1; id <= 17; ++id) {
            REQUIRE_FALSE(append_synced(log, id));
        }
        stale_reader.emplace(*history_reader::open(files, log_directory, zxid{}, 16));
        REQUIRE(stale_reader->read(zxid{}, 1, [](const record& /*entry*/) {}));
        stale = files.content(segment_path(1));
        const std::vector<std::string> names = log.take_purgeable(zxid{16}, 0);
        REQUIRE(recycle_segment(files, log_directory, names.at(0), log.recyclable_size()));
        log.adopt_prepared(small_segment_size, true);
        for (std::int64_t id = 18; id <= 33; ++id) {
            REQUIRE_FALSE(append_synced(log, id));
        }
    }

    /// As release 0.5.0 has recycled files.
    void remove_table() { files.put(third, files.content(third).substr(0, small_segment_size)); }

    log_files files;
    log_writer log = *open_log(files);
    std::optional<history_reader> stale_reader;
    bytes stale;
    const std::string third = segment_path(33);
};

} // namespace

TEST_CASE_METHOD(recycled_log, "recycling: old batches are no torn tail", "[log]") {
    REQUIRE(files.content(third).substr(block_offset(16)).starts_with("CLB1"));
    const read_back back = read_log(files);
    CHECK(back.report.outcome == verdict::clean);
    CHECK(back.zxids().front() == 17);
    CHECK(back.zxids().back() == 33);
}

TEST_CASE_METHOD(recycled_log, "recycling: a reader without the flag clears them", "[log]") {
    remove_table();
    for (const std::uint64_t head : {std::uint64_t{0}, std::uint64_t{segment_head_size}}) {
        files.damage(third, head + 3580, bytes(4, '\0'));
    }
    CHECK(read_log(files).report.outcome == verdict::torn_tail);
    REQUIRE(open_log(files, small_log(0x50)));
    CHECK(read_log(files).zxids().back() == 33);
}

TEST_CASE_METHOD(recycled_log, "recycling: damage is still told from a torn write", "[log]") {
    const bool is_confirmed = GENERATE(false, true);
    if (is_confirmed) {
        REQUIRE_FALSE(log.write_floor());
    }
    files.flip_bit(third, block_offset(1) + batch_header_size);
    CHECK(read_log(files).report.outcome == verdict::corrupt);
}

TEST_CASE_METHOD(recycled_log, "recycling: only an unwritten sector makes a batch torn", "[log]") {
    // The batch begins in a page that is padded with zeros, and ends over old batches. Its value
    // has sectors of zeros, and sectors that equal the old content.
    for (std::int64_t id = 34; id <= 37; ++id) {
        REQUIRE_FALSE(append_synced(log, id));
    }
    const std::uint64_t offset = block_offset(6);
    const bytes padded = files.content(third);
    const std::string looks = GENERATE("zzzzzz", "oooooo", "wwwwww", "ozzowz", "zowzow");
    bytes value(512 - batch_header_size - record_header_size, 'v');
    for (std::size_t index = 0; index < looks.size(); ++index) {
        const bytes old = stale.substr(offset + (index + 1) * 512, 512);
        value += looks[index] == 'o' ? old : bytes(512, looks[index] == 'z' ? '\0' : 'w');
    }
    REQUIRE_FALSE(append_synced(log, 38, value));
    const bytes whole = files.content(third);
    const std::size_t sector_count = looks.size() + 1;
    CAPTURE(looks);

    for (std::size_t index = 0; index < sector_count; ++index) {
        const auto damaged = files.clone();
        damaged->flip_bit(third, offset + index * 512 + 100);
        CAPTURE(index);
        REQUIRE(read_log(*damaged).report.outcome == verdict::corrupt);
    }
    for (const bytes& before : {padded, stale}) {
        for (unsigned lost = 1; lost < 1U << sector_count; ++lost) {
            const auto torn = files.clone();
            for (std::size_t index = 0; index < sector_count; ++index) {
                const std::uint64_t at = offset + index * 512;
                torn->damage(
                    third, at, ((lost >> index & 1U) != 0 ? before : whole).substr(at, 512)
                );
            }
            CAPTURE(lost);
            const read_back back = read_log(*torn);
            REQUIRE(back.zxids().back() == (torn->content(third) == whole ? 38 : 37));
            REQUIRE(open_log(*torn, small_log(0x50)));
            REQUIRE(read_log(*torn).report.outcome == verdict::clean);
        }
    }
}

TEST_CASE_METHOD(recycled_log, "recycling: a file without a table is zeroed first", "[log]") {
    remove_table();
    CHECK(read_log(files).report.outcome == verdict::clean);
    auto reopened = open_log(files, small_log(0x50));
    REQUIRE_FALSE(append_entry(*reopened, 34, bytes(7000, 'x')));
    files.power_loss({survival::kind::by_chance, GENERATE(range<std::uint64_t>(1, 20))});
    const read_back back = read_log(files);
    CHECK(back.report.outcome != verdict::corrupt);
    CHECK(back.zxids().back() == 33);
}

TEST_CASE_METHOD(recycled_log, "recycling: a batch that 0.5.0 has torn is cut off", "[log]") {
    const std::uint64_t offset = block_offset(2);
    REQUIRE_FALSE(append_synced(log, 34, bytes(7000, 'x')));
    remove_table();
    bytes first = files.content(third).substr(offset, batch_header_size);
    batch_header header = decode_batch_header(first).value();
    header.sector_summary = 0;
    encode(header, first.data());
    files.damage(third, offset, first);
    files.damage(third, offset + 512, bytes(512, 'o')); // the content of the old segment
    CHECK(read_log(files).report.outcome == verdict::torn_tail);
}

TEST_CASE_METHOD(recycled_log, "recycling: a damaged last header is no clean end", "[log]") {
    const auto place = GENERATE(range<std::uint64_t>(0, batch_header_size));
    files.flip_bit(third, block_offset(1) + place);
    CHECK(read_log(files).report.outcome == verdict::corrupt);
    remove_table();
    CHECK(read_log(files).report.outcome == verdict::corrupt);
}

TEST_CASE_METHOD(recycled_log, "recycling: each write fills its last page", "[log]") {
    const std::uint64_t rest = batches_offset + block_size_max - block_offset(2);
    CHECK(files.content(third).substr(block_offset(2), rest) == bytes(rest, '\0'));
}

TEST_CASE_METHOD(recycled_log, "recycling: a direct write fills only its last sector", "[log]") {
    for (std::int64_t id = 34; id <= 40; ++id) { // the rest of the first page
        REQUIRE_FALSE(append_synced(log, id));
    }
    files.takes_direct_writes = true;
    log_writer_options options = small_log(0x50);
    options.force_sync = GENERATE(true, false);
    log = *open_log(files, options);
    REQUIRE_FALSE(append_synced(log, 41));
    const bytes next = files.content(third).substr(block_offset(10), 512);
    CHECK(next == (options.force_sync ? stale.substr(block_offset(10), 512) : bytes(512, '\0')));
    CHECK(read_log(files).report.outcome == verdict::clean);
    CHECK(read_log(files).zxids().back() == 41);
}

TEST_CASE_METHOD(
    recycled_log, "recycling: a reader without a lock finds its segment gone", "[log]"
) {
    const auto read = stale_reader->read(zxid{1}, 1, [](const record& /*entry*/) { FAIL(); });
    REQUIRE_FALSE(read);
    CHECK(read.error().of == history_error::kind::gone);
}

TEST_CASE("recycling: a file with a hard link or another size is left alone", "[log]") {
    const temporary_directory directory;
    posix_file_system files;
    const std::string name = segment_name(1);
    REQUIRE_FALSE(prepare_segment(files, directory.path(), small_segment_size));
    REQUIRE_FALSE(files.rename(directory / "log.next", directory / name));
    CHECK_FALSE(recycle_segment(files, directory.path(), name, 2 * small_segment_size));
    std::filesystem::create_hard_link(directory / name, directory / "backup");
    CHECK_FALSE(recycle_segment(files, directory.path(), name, small_segment_size));
    CHECK(std::filesystem::exists(directory / name));
}

TEST_CASE("recycling: a segment that is being read keeps its content", "[log][thread]") {
    const temporary_directory directory;
    posix_file_system files;
    log_writer log = *log_writer::open(
        files, directory.path(), small_log(), read_log(files, {}, directory.path()).report
    );
    for (std::int64_t id = 1; id <= 17; ++id) {
        REQUIRE_FALSE(append_synced(log, id));
    }
    auto reader = *history_reader::open(files, directory.path(), zxid{}, 16);
    const auto ignore = [](const record& /*entry*/) {
    };
    REQUIRE(*reader.read(zxid{}, 1, ignore) == zxid{1});
    {
        segment_worker worker{files, directory.path(), std::chrono::hours{1}, [] {
                              }};
        worker.remove(log.take_purgeable(zxid{16}, 0), log.recyclable_size());
        while (std::filesystem::exists(directory / segment_name(1))) {
            std::this_thread::yield();
        }
    }
    CHECK_FALSE(std::filesystem::exists(directory / "log.next"));
    const auto rest = reader.read(zxid{1}, small_segment_size, ignore);
    REQUIRE(rest);
    CHECK(*rest == zxid{16});
}

TEST_CASE("recycling: a log at its retained size needs no new files", "[log][thread]") {
    log_files files;
    log_thread_options options;
    options.idle_floor_delay = std::chrono::hours{1};
    log_thread thread{files, log_directory, *open_log(files), options};
    constexpr std::int64_t count = 16 * 12;
    thread.purge(zxid{count}, 3 * small_segment_size);
    for (std::int64_t id = 1; id <= count; ++id) {
        std::promise<std::error_code> outcome;
        REQUIRE_FALSE(thread.submit(entry(id, "payload"), [&](std::error_code error, auto) {
            outcome.set_value(error);
        }));
        REQUIRE_FALSE(outcome.get_future().get());
    }
    // A stop does not wait for the worker, which may still have to take the oldest segment.
    while (files.exists(segment_path(count - 4 * 16 + 1))) {
        std::this_thread::yield();
    }
    thread.stop();
    const read_back back = read_log(files);
    CHECK(back.report.outcome == verdict::clean);
    CHECK(back.report.end.is_recycled);
    CHECK(back.report.segments.size() == 3);
    CHECK(back.zxids().back() == count);
}

} // namespace segment_recycling_test
