// A disk that returns other bytes than were written.
#include "server/disk/store/pages/page_layout.hpp"
#include "server/disk/store/reading/idle_checkpoint.hpp"
#include "test/support/whole_snapshot.hpp"
#include "test/unit/store/damaged_store.hpp"
#include "test/unit/store/disk_tap.hpp"

#include <cerrno>
#include <fstream>

namespace conclave::store::testing::damage_test {

namespace {

namespace fs = std::filesystem;

const auto unpaced = [](std::uint64_t /*size*/) {
    return true;
};

const auto unproven = [](rows::table_reader& /*tables*/) {
};

/// Fails the test for a wrong answer. @return the number of reads that were refused
int read_everything(rows::table_reader& reader, const row_map& expected) {
    int refused_count = 0;
    const auto attempt = [&](auto read) {
        try {
            read();
        } catch (const rows::corrupt_state&) {
            ++refused_count;
        }
    };
    for (const auto& row : expected) {
        const table in = row.first.first;
        const bytes& key = row.first.second;
        attempt([&] {
            const std::array<bytes_view, 1> announced{key};
            reader.prefetch(in, announced, rows::value_part::whole);
            if (reader.get(in, key) != row.second) {
                FAIL("wrong value of " << key);
            }
        });
        attempt([&] {
            if (reader.get(in, key + '!')) {
                FAIL("invented row after " << key);
            }
        });
    }
    attempt([&] {
        if (contents(reader) != expected) {
            FAIL("wrong scan");
        }
    });
    return refused_count;
}

bool is_damage(const auto& outcome) {
    REQUIRE((outcome || outcome.error().code == store_errc::damaged));
    return !outcome;
}

/// Reads before and after a commit and a merge, either of which may refuse.
void use_damaged(checkpoint_store& store, row_map expected, std::mt19937& random) {
    read_everything(store.reader(), expected);
    const row_changes changes = draw_changes(expected, random);
    if (!is_damage(store.commit(*frozen(changes))) && !is_damage(store.merge(50))) {
        apply_to(expected, changes);
        try {
            store.reader().refresh();
        } catch (const rows::corrupt_state&) {
            return;
        }
        read_everything(store.reader(), expected);
    }
}

} // namespace

TEST_CASE("damage: no flipped bit or lost page gives a wrong answer", "[store][damage]") {
    const stored_history made;
    const auto kind = GENERATE(from_range(all_damage_kinds));
    std::mt19937 random{static_cast<unsigned>(kind)};
    for (int trial = 0; trial < trial_count(); ++trial) {
        const temporary_directory here;
        const checkpoint_settings settings = made.copy_to(here.path());
        const bool is_running = trial % 2 == 1;
        std::unique_ptr<checkpoint_store> store = is_running ? must_open(settings) : nullptr;
        if (is_running) { // its remembered rows must not hide later damage
            REQUIRE(read_everything(store->reader(), made.rows) == 0);
        }
        const damage done = made.damage_copy(settings.directory, kind, random);
        INFO("kind " << static_cast<int>(kind) << " trial " << trial << " offset " << done.offset);
        if (!is_running) {
            auto opened = checkpoint_store::open(settings);
            if (is_damage(opened)) {
                continue;
            }
            store = std::move(*opened);
        }
        const bool is_scrubbed = is_damage(store->scrub(unpaced));
        CHECK((is_scrubbed || kind == damage_kind::file_header));
        use_damaged(*store, made.rows, random);
    }
}

TEST_CASE("damage: a running store survives a flip in any byte of a header", "[store][damage]") {
    constexpr std::size_t header_size = 152;
    const temporary_directory sound;
    for (const char* const value : {"1", "2"}) {
        must_commit(
            *must_open(settings_in(sound.path() / "checkpoint")), {{{table::node, "a"}, value}}
        );
    }
    for (std::size_t index = 0; index < 2 * header_size; ++index) {
        const std::size_t offset = index / header_size * 4096 + index % header_size;
        INFO("offset " << offset);
        const temporary_directory here;
        const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
        fs::copy(sound.path() / "checkpoint", settings.directory);
        const auto store = must_open(settings);
        std::fstream file{settings.directory / "data.mdb"};
        const int before = file.seekg(static_cast<std::streamoff>(offset)).peek();
        file.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(before ^ 1)).flush();

        try {
            store->reader().refresh();
        } catch (const rows::corrupt_state&) {
            continue;
        }
        std::mt19937 random{1};
        use_damaged(*store, {{{table::node, "a"}, "2"}}, random);
    }
}

TEST_CASE("damage: a header that changes during a commit is damage", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    must_commit(*must_open(settings), {{{table::node, "a"}, "1"}});
    const fs::path earlier = here.path() / "earlier";
    fs::copy(settings.directory, earlier);
    must_commit(*must_open(settings), {{{table::node, "a"}, "2"}});
    const auto file = checked_file::open(earlier, 1U << 30U, checked_file::access::write).value();
    const std::size_t unused_byte = newer_of(file->newest()->headers) * file->page_size() + 8;

    const auto commit_and_flip = [&] {
        fs::copy(data_file(settings.directory), file->name(), fs::copy_options::overwrite_existing);
        overwrite(file->name(), {.offset = unused_byte, .content = "\1"});
        return 0;
    };
    CHECK_THROWS_WITH(file->commit(commit_and_flip, {}), Catch::Contains("during a commit"));
}

TEST_CASE("damage: a commit gives no damaged page a new checksum", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    must_commit(
        *must_open(settings),
        {{{table::session, "one"}, "first"}, {{table::session, "two"}, "second"}}
    );
    flip_text(settings.directory, "second");

    const auto store = must_open(settings);
    CHECK(is_damage(store->commit(*frozen({{{table::session, "one"}, "other"}}))));
    CHECK_THROWS_WITH(
        store->reader().get(table::session, "two"), Catch::Contains("data.mdb is damaged at offset")
    );
}

TEST_CASE("damage: a snapshot and a smaller copy stop at a damaged key", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    must_commit(*must_open(settings), {{{table::node, "primary"}, "host"}});
    flip_text(settings.directory, "primary");
    const auto store = must_open(settings);

    const auto sink = [](bytes_view /*part*/) {
        return true;
    };
    CHECK(is_damage(write_snapshot(*store->open_snapshot("").value(), sink)));
    CHECK(is_damage(store->shrink(1 << 20)));
    CHECK_THAT(store->met_damage(), Catch::Contains("do not match their checksum"));
}

TEST_CASE("damage: a page that cannot be read is damage and no signal", "[store][damage]") {
    const stored_history made;
    const temporary_directory here;
    const checkpoint_settings settings = made.copy_to(here.path());
    const auto store = must_open(settings);
    const auto& [name, value] = *made.rows.rbegin();
    const bytes_view view = store->reader().get(name.first, name.second).value();

    fs::resize_file(settings.directory / "data.mdb", 2 * 4096);

    CHECK(view != value);
    CHECK_THROWS_WITH(store->reader().require_readable(), Catch::Contains("cannot read it"));
    CHECK(read_everything(store->reader(), made.rows) > 0);
    CHECK(is_damage(store->commit(*frozen({{name, "new"}}))));
    CHECK(is_damage(store->scrub(unpaced)));
}

TEST_CASE("checksums: a file that is one commit older must be proven", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    const fs::path file = settings.directory / "data.mdb";
    must_commit(*must_open(settings), {{{table::node, "a"}, "1"}});
    const bytes before = file_octets(file);
    must_commit(*must_open(settings), {{{table::node, "a"}, "2"}});

    write_file(file, file_octets(file).replace(0, 8192, before, 0, 8192));

    const auto store = must_open(settings);
    CHECK(store->needs_proof());
    CHECK_FALSE(store->has_checksums());
    CHECK(store->reader().get(table::node, "a") == "1");
}

TEST_CASE(
    "checksums: a start adds those of a commit that a crash has left out", "[store][damage]"
) {
    const stored_history made;
    const temporary_directory here;
    const checkpoint_settings settings = made.copy_to(here.path());
    const fs::path sums = settings.directory / "data.sums";
    const bytes sums_before = file_octets(sums);
    std::mt19937 random{1};
    const row_changes changes = draw_changes(made.rows, random);
    must_commit(*must_open(settings), changes);
    write_file(sums, sums_before);
    row_map expected = made.rows;
    apply_to(expected, changes);

    CHECK(contents(idle_checkpoint::open(settings.directory).value()->tables()) == expected);
    CHECK(file_octets(sums) == sums_before);
    const auto store = must_open(settings);
    CHECK(store->has_checksums());
    CHECK(store->scrub(unpaced));
    CHECK(read_everything(store->reader(), expected) == 0);
}

TEST_CASE("checksums: a file of an earlier release gets them between commits", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    const fs::path sums = settings.directory / "data.sums";
    row_map expected;
    std::mt19937 random{1};
    const auto commit = [&](checkpoint_store& to, const row_changes& changes) {
        must_commit(to, changes);
        apply_to(expected, changes);
    };
    commit(*must_open(settings), many_rows(table::node, 8000, 500));
    const bytes old_sums = file_octets(sums);
    commit(*must_open(settings), draw_changes(expected, random));
    commit(*must_open(settings), draw_changes(expected, random));
    const bool has_stale_sums = GENERATE(false, true);
    has_stale_sums ? write_file(sums, old_sums) : static_cast<void>(fs::remove(sums));

    auto store = must_open(settings);
    REQUIRE_FALSE(store->has_checksums());
    int commit_count = 0;
    const auto commit_meanwhile = [&](std::uint64_t /*size*/) {
        commit(*store, draw_changes(expected, random));
        return ++commit_count != 0;
    };
    REQUIRE(store->prove_rows(commit_meanwhile, unproven));
    CHECK(commit_count > 4);

    store.reset();
    store = must_open(settings);
    CHECK(store->has_checksums());
    CHECK(store->scrub(unpaced));
    CHECK(read_everything(store->reader(), expected) == 0);
}

TEST_CASE("checksums: those of another file with the same layout are not used", "[store][damage]") {
    const temporary_directory here;
    for (const char* name : {"ours", "other"}) {
        must_commit(
            *must_open(settings_in(here.path() / name)), {{{table::node, "a"}, bytes(1, name[1])}}
        );
    }
    fs::rename(here.path() / "other/data.mdb", here.path() / "ours/data.mdb");

    const auto store = must_open(settings_in(here.path() / "ours"));
    CHECK_FALSE(store->has_checksums());
    CHECK_FALSE(store->needs_proof());
    CHECK(store->reader().get(table::node, "a") == "t");
}

TEST_CASE("checksums: a file that has gone back must be proven", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    must_commit(*must_open(settings), {{{table::node, "a"}, "1"}});
    const bytes before = file_octets(settings.directory / "data.mdb");
    must_commit(*must_open(settings), {{{table::node, "a"}, "2"}});
    must_commit(*must_open(settings), {{{table::node, "a"}, "3"}});
    write_file(settings.directory / "data.mdb", before);

    CHECK(must_open(settings)->needs_proof());
}

TEST_CASE("checksums: rows that fail their proof get none", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    must_commit(*must_open(settings), many_rows(table::node, 100, 100));
    fs::remove(settings.directory / "data.sums");
    const auto refuse = [](rows::table_reader& /*tables*/) {
        throw rows::corrupt_state{"the digest differs"};
    };

    SECTION("in their own file") {
        CHECK(is_damage(must_open(settings)->prove_rows(unpaced, refuse)));
    }
    SECTION("in a smaller copy") {
        CHECK(must_open(settings)->shrink(1 << 20).value());
    }
    CHECK_FALSE(must_open(settings)->has_checksums());
}

TEST_CASE("checksums: a commit counts even if the disk refuses them", "[store][damage]") {
    const temporary_directory here;
    const checkpoint_settings settings = settings_in(here.path() / "checkpoint");
    const auto store = must_open(settings);
    const row_changes changes = many_rows(table::node, 100, 100);
    row_map expected;
    apply_to(expected, changes);
    {
        const disk_tap tap{settings.directory / "data.sums", {GENERATE(0U, 1U, 2U, 3U), ENOSPC}};
        must_commit(*store, changes);
        REQUIRE(tap.has_failed());
    }
    CHECK_FALSE(store->has_checksums());
    CHECK(read_everything(store->reader(), expected) == 0);

    REQUIRE(store->prove_rows(unpaced, unproven));
    CHECK(store->has_checksums());
    flip_text(settings.directory, "key-0");
    CHECK(read_everything(store->reader(), expected) > 0);
}

} // namespace conclave::store::testing::damage_test
