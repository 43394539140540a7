#include "server/core/rows/corrupt_state.hpp"
#include "server/disk/store/checkpoints/checkpoint_upkeep.hpp"
#include "server/disk/store/runs/run_index.hpp"
#include "server/disk/store/snapshots/snapshot_loader.hpp"
#include "test/support/whole_snapshot.hpp"
#include "test/unit/store/power_loss.hpp"
#include "test/unit/store/store_fixture.hpp"

#include <conclave/jute.hpp>

#include <fmt/format.h>

#include <limits>
#include <random>

namespace conclave::store::testing::runs_test {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t no_size_limit = std::numeric_limits<std::uint64_t>::max();

/// A store that puts even few updates into runs, beside a map with the rows that it must have.
class modelled_store {
public:
    explicit modelled_store(
        int row_count, std::uint32_t seed = 1, std::size_t map_size = std::size_t{1} << 30U
    )
        : row_count_(row_count), random_(seed) {
        settings_.map_size = map_size;
        settings_.prefetched_size_min = 0;
        settings_.runs.table_size_min = 0;
        settings_.runs.update_count_min = 4;
        reopen();
        row_changes all;
        for (int number = 0; number < row_count; ++number) {
            all[key_at(number)] = bytes(100, 'a');
        }
        commit(all);
    }

    static row_key key_at(int number) {
        return {number % 2 == 0 ? table::node : table::kv_key, fmt::format("key-{:06}", number)};
    }

    int pick(int count) { return std::uniform_int_distribution<>{0, count - 1}(random_); }

    /// New values for random rows; one in `odd_share` is erased or too large for a run.
    row_changes scattered(int count, int odd_share = 1'000'000) {
        row_changes changes;
        for (int index = 0; index < count; ++index) {
            const bool is_odd = pick(odd_share) == 0;
            bytes value = std::to_string(++value_count_);
            value.resize(static_cast<std::size_t>(is_odd ? 3000 : 10 + pick(200)), '.');
            changes[key_at(pick(row_count_))] =
                is_odd && pick(2) == 0 ? std::nullopt : std::optional{value};
        }
        return changes;
    }

    /// As the core writes them: it knows which rows exist.
    std::shared_ptr<const rows::change_set>
    freeze(const row_changes& changes, bool shrinks = false) {
        rows::write_buffer buffer{store->reader()};
        for (const auto& [key, value] : changes) {
            if (!value) {
                buffer.erase(key.first, key.second);
            } else if (model.contains(key)) {
                buffer.update(key.first, key.second, *value);
            } else {
                buffer.insert(key.first, key.second, *value);
            }
        }
        apply_to(model, changes);
        return buffer.freeze(shrinks);
    }

    void commit(const row_changes& changes, bool may_add_run = true) {
        REQUIRE(store->commit(*freeze(changes), no_size_limit, may_add_run));
        store->reader().refresh();
    }

    void reopen() {
        store.reset();
        store = must_open(settings_);
    }

    [[nodiscard]] bool is_right() const {
        const auto is_found = [this](const auto& row) {
            const bytes_view key = row.first.second;
            return store->reader()
                       .prefetch(row.first.first, {&key, 1}, rows::value_part::whole)
                       .none() &&
                   store->reader().get(row.first.first, key) == row.second;
        };
        return contents(store->reader()) == model && std::ranges::all_of(model, is_found);
    }

    [[nodiscard]] std::int32_t format() const {
        std::int32_t number = 0;
        jute::reader{store->reader().get(table::meta, "format_version").value()}(number);
        return number;
    }

    [[nodiscard]] fs::path file() const { return settings_.directory / "data.mdb"; }

    [[nodiscard]] const checkpoint_settings& settings() const { return settings_; }

private:
    temporary_directory here_;
    checkpoint_settings settings_ = settings_in(here_.path() / "checkpoint");
    int row_count_;
    int value_count_ = 0;
    std::mt19937 random_;

public:
    std::unique_ptr<checkpoint_store> store;
    row_map model;
};

std::unique_ptr<checkpoint_store> restore(snapshot_stream& from, const fs::path& to) {
    auto loader = snapshot_loader::begin({to, std::size_t{1} << 30U, replacing::forbidden, {}});
    REQUIRE(loader);
    REQUIRE(write_snapshot(from, [&](bytes_view part) {
        return (*loader)->append(part).has_value();
    }));
    REQUIRE((*loader)->finish());
    return must_open(settings_in(to));
}

row_changes erasure_of_most(const row_map& rows) {
    row_changes changes;
    int number = 0;
    for (const auto& [key, value] : rows) {
        if (++number % 100 != 0) {
            changes[key] = std::nullopt;
        }
    }
    return changes;
}

row_changes large_rows(int count) {
    return many_rows(table::kv_event, count, 100'000);
}

void merge_all_runs(checkpoint_store& store) {
    while (store.measure().has_runs) {
        store.reader().refresh();
        REQUIRE(store.merge(8192));
    }
}

} // namespace

TEST_CASE("run index: it equals a map after assignments, erasures and copies", "[store][runs]") {
    std::mt19937 random{1};
    std::vector<std::uint32_t> hashes(300);
    std::ranges::generate(hashes, [&] { return static_cast<std::uint32_t>(random()) | 1U; });
    run_index index;
    std::map<std::uint32_t, std::uint32_t> model;
    for (std::uint32_t step = 0; step < 20'000; ++step) {
        if (step % 10 == 0) {
            index = run_index{index, 10};
        }
        const std::uint32_t hash = hashes[random() % hashes.size()];
        const auto expected = model.contains(hash) ? std::optional{model[hash]} : std::nullopt;
        REQUIRE((index.find(hash) == expected && index.count() == model.size()));
        if (random() % 100 < step / 250) {
            index.erase(hash);
            model.erase(hash);
        } else {
            index.assign(hash, model[hash] = step);
        }
    }
}

TEST_CASE(
    "runs: readers see the newest rows through merges, copies and restarts", "[store][runs]"
) {
    const auto seed = GENERATE(range(std::uint32_t{1}, std::uint32_t{5}));
    modelled_store test{1200, seed};
    int count_with_runs = 0;
    for (int step = 0; step < 80; ++step) {
        CAPTURE(seed, step);
        const int action = test.pick(20);
        if (action < 10) {
            test.commit(test.scattered(1 + test.pick(100), 8), action != 0);
        } else if (action < 15) {
            REQUIRE(test.store->merge(static_cast<std::size_t>(1 + test.pick(12))));
        } else if (action < 19) {
            REQUIRE(test.store->shrink(40'000));
        } else {
            test.reopen();
        }
        if (test.pick(2) == 0) {
            test.store->reader().refresh();
        }
        count_with_runs += test.store->measure().has_runs ? 1 : 0;
        REQUIRE(test.is_right());
    }
    CHECK(count_with_runs > 30);
}

TEST_CASE("runs: rows with the same hash keep their own values", "[store][runs]") {
    // Among so many rows, about nine pairs have the same 31 bits.
    constexpr int row_count = 200'000;
    modelled_store test{0};
    const auto write_every = [&](int distance, int first, const bytes& value) {
        row_changes changes;
        for (int number = first; number < row_count; number += distance) {
            changes[{table::node, std::to_string(number)}] = value;
        }
        test.commit(changes);
    };
    write_every(1, 0, bytes(100, 'a'));
    write_every(2, 0, "b");
    CHECK(test.is_right());
    write_every(2, 1, "c");
    REQUIRE(test.format() == 4);
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE("runs: scattered updates write a fraction of the pages", "[store][runs]") {
    const auto growth_of_file = [](bool may_add_run) {
        modelled_store test{20'000};
        const std::size_t before = test.store->used_size();
        test.commit(test.scattered(500), may_add_run);
        return test.store->used_size() - before;
    };
    CHECK(growth_of_file(true) * 8 < growth_of_file(false));
}

TEST_CASE("runs: a large backlog goes into one too", "[store][runs]") {
    modelled_store test{4000};
    test.commit(test.scattered(1800)); // about a third of the bytes
    CHECK(test.format() == 4);
    CHECK(test.is_right());
}

TEST_CASE(
    "shrinking: the copy follows changes of more pages than one commit takes", "[store][shrink]"
) {
    modelled_store test{0};
    test.commit(large_rows(2));
    REQUIRE_FALSE(test.store->shrink(50'000).value());
    test.commit(many_rows(table::node, 8500, 3000));
    REQUIRE(test.store->shrink(1'000'000).value());
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE("runs: the format is 4 only while there are runs", "[store][runs]") {
    modelled_store test{2000};
    CHECK(test.format() == 2);
    test.commit(test.scattered(50));
    CHECK(test.format() == 4);
    test.commit({{{table::kv_access, "h"}, "1"}});
    CHECK(test.format() == 4);

    merge_all_runs(*test.store);

    test.reopen();
    CHECK(test.format() == 3);
    CHECK(test.is_right());
}

TEST_CASE("runs: a snapshot has the rows of its commit, and no runs", "[store][runs]") {
    modelled_store test{2000};
    test.commit(test.scattered(100, 8));
    const row_map expected = test.model;
    const auto stream = test.store->open_snapshot({});
    const auto view = test.store->open_view();
    REQUIRE((stream && view));
    test.commit(test.scattered(100, 8));
    merge_all_runs(*test.store);
    REQUIRE(test.store->shrink(no_size_limit).value());
    test.commit(test.scattered(100, 8));
    test.store->close_replaced_files();

    const temporary_directory there;
    const auto restored = restore(**stream, there.path() / "checkpoint");

    CHECK((contents(restored->reader()) == expected));
    CHECK(restored->reader().get(table::meta, "format_version") == bytes_view{"\0\0\0\2", 4});
    CHECK((contents((*view)->tables()) == expected));
}

TEST_CASE("runs: erasing their rows works when the tables may not grow", "[store][runs]") {
    modelled_store test{2000};
    row_changes changes = test.scattered(100);
    test.commit(changes);
    for (auto& [key, value] : changes) {
        value.reset();
    }
    REQUIRE(test.store->commit(*test.freeze(changes), 0));
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE("runs: a full map is no damage", "[store][runs]") {
    modelled_store test{2000, 1, std::size_t{1} << 20U};
    row_changes changes = test.scattered(100);
    test.commit(changes);
    REQUIRE(test.format() == 4);
    changes[{table::node, "a"}] = bytes(std::size_t{1} << 20U, 'x');
    const auto too_large = test.freeze(changes);

    CHECK(test.store->commit(*too_large, no_size_limit, true).error().code == store_errc::map_full);

    REQUIRE(test.store->grow_map());
    REQUIRE(test.store->commit(*too_large, no_size_limit, true));
    test.store->reader().refresh();
    CHECK(test.is_right());
}

TEST_CASE("runs: damage is reported and never gives the older value", "[store][runs]") {
    modelled_store test{2000};
    row_changes changes = test.scattered(50);
    const row_key key = modelled_store::key_at(100);
    changes[key] = "the newer value";
    test.commit(changes);
    test.store.reset();
    bytes content = file_octets(test.file());

    SECTION("the key of an entry") {
        content.at(content.rfind(key.second + "the newer value")) ^= 1;
        write_file(test.file(), content);
        test.reopen();
        CHECK_THROWS_AS(test.store->reader().get(key.first, key.second), rows::corrupt_state);
        CHECK(test.store->merge(1000).error().code == store_errc::damaged);
    }
    SECTION("the hashes, or the list") {
        const bytes name = GENERATE(bytes("~h\0\0\0\0\0\0\0\0", 10), bytes{"~runs"});
        const std::size_t offset = GENERATE(1U, 20U);
        content.at(content.rfind(name) + offset) ^= 1;
        write_file(test.file(), content);
        const auto opened = checkpoint_store::open(test.settings());
        REQUIRE_FALSE(opened);
        CHECK(opened.error().code == store_errc::damaged);
    }
}

TEST_CASE("runs: a power loss at any step leaves the rows of one commit", "[store][runs]") {
    modelled_store test{400};
    const bytes before = file_octets(test.file());
    std::vector<row_map> states{test.model};
    std::vector<disk_event> events;
    {
        disk_tap tap{test.file()};
        for (std::uint64_t number = 1; number <= 8; ++number) {
            test.commit(test.scattered(24, 12));
            tap.note(number);
            states.push_back(test.model);
            REQUIRE(test.format() == 4);
            REQUIRE(test.store->merge(3));
        }
        merge_all_runs(*test.store);
        events = tap.events();
    }
    states.push_back(test.model);
    const power_loss losses{before, events};
    std::mt19937 random{1};
    for (std::size_t cut = 0; cut <= losses.event_count(); ++cut) {
        const temporary_directory there;
        write_file(there.path() / "data.mdb", losses.image(cut, random));
        const row_map found = contents(must_open(settings_in(there.path()))->reader());
        const std::uint64_t durable = losses.noted_before(cut, 0);
        CAPTURE(cut, durable);
        REQUIRE((found == states.at(durable) || found == states.at(durable + 1)));
    }
}

TEST_CASE("shrinking: a crash before the end leaves the old file and no copy", "[store][shrink]") {
    modelled_store test{2000};
    REQUIRE_FALSE(test.store->shrink(10'000).value());
    test.commit(test.scattered(100));
    const temporary_directory there;
    fs::copy(test.settings().directory.parent_path(), there.path(), fs::copy_options::recursive);
    REQUIRE(fs::exists(there.path() / "checkpoint.staging"));

    CHECK((contents(must_open(settings_in(there.path() / "checkpoint"))->reader()) == test.model));
    CHECK_FALSE(fs::exists(there.path() / "checkpoint.staging"));
}

TEST_CASE("shrinking: the copy is durable before it gets the name", "[store][shrink]") {
    modelled_store test{2000};
    test.commit(test.scattered(100, 10));
    REQUIRE_FALSE(test.store->shrink(10'000).value());
    const fs::path directory = test.settings().directory;
    const fs::path copy = staging_of(directory) / "data.mdb";
    const bytes before = file_octets(copy);
    std::vector<disk_event> writes;
    std::vector<bytes> syncs;
    {
        const disk_tap file_tap{copy};
        const directory_tap name_tap;
        for (bool is_replaced = false; !is_replaced;) {
            test.commit(test.scattered(100, 10));
            REQUIRE(test.store->merge(3));
            is_replaced = test.store->shrink(50'000).value();
        }
        writes = file_tap.events();
        syncs = name_tap.events();
    }

    // Both files are synced under their old names. Then the old checksums go, the data get their
    // name, and the new checksums get theirs, each durably before the next.
    const bytes sums = "sync " + (copy.parent_path() / "data.sums").string();
    const bytes names = "sync " + directory.string();
    CHECK(
        std::vector(syncs.end() - 6, syncs.end()) ==
        std::vector{"sync " + copy.string(), sums, sums, names, names, names}
    );
    const power_loss losses{before, writes};
    for (std::uint32_t seed = 1; seed <= 4; ++seed) {
        std::mt19937 random{seed};
        const temporary_directory there;
        write_file(there.path() / "data.mdb", losses.image(losses.event_count(), random));
        CHECK((contents(must_open(settings_in(there.path()))->reader()) == test.model));
    }
}

TEST_CASE("shrinking: the old file survives a power loss at any step", "[store][shrink]") {
    modelled_store test{400};
    const bytes before = file_octets(test.file());
    std::vector<row_map> states{test.model};
    disk_tap tap{test.file()};
    for (bool is_replaced = false; !is_replaced;) {
        test.commit(test.scattered(24, 12));
        tap.note(states.size());
        states.push_back(test.model);
        is_replaced = test.store->shrink(15'000).value();
    }
    REQUIRE(states.size() > 3);
    states.push_back(test.model);

    const power_loss losses{before, tap.events()};
    std::mt19937 random{1};
    for (std::size_t cut = 0; cut <= losses.event_count(); ++cut) {
        const temporary_directory there;
        write_file(there.path() / "data.mdb", losses.image(cut, random));
        // The rename of the lock file may be durable although that of the data is not.
        fs::copy_file(test.settings().directory / "lock.mdb", there.path() / "lock.mdb");
        const row_map found = contents(must_open(settings_in(there.path()))->reader());
        const std::uint64_t durable = losses.noted_before(cut, 0);
        CAPTURE(cut, durable);
        REQUIRE((found == states.at(durable) || found == states.at(durable + 1)));
    }
}

TEST_CASE("upkeep: free space is returned when writes are rare, or on request", "[store][shrink]") {
    modelled_store test{100};
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    test.commit(large_rows(120));
    REQUIRE(upkeep.commit(*test.freeze(erasure_of_most(test.model))));
    test.store->reader().refresh();
    CHECK(fs::file_size(test.file()) > 12'000'000);
    CHECK_FALSE(upkeep.wants_commit());

    const bool is_requested = GENERATE(false, true);
    upkeep.set_calm(is_requested ? 0s : 2s);
    CHECK(upkeep.wants_commit() != is_requested);
    REQUIRE(upkeep.commit(*test.freeze({}, is_requested)));

    CHECK(fs::file_size(test.file()) < 400'000);
    CHECK_FALSE(upkeep.wants_commit());
    CHECK(test.is_right());
    test.store->reader().refresh();
    test.commit(test.scattered(10));
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE("upkeep: a request also returns the space inside of pages", "[store][shrink]") {
    constexpr int row_count = 20'000;
    modelled_store test{row_count};
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    const auto commit = [&](const row_changes& changes, bool shrinks) {
        REQUIRE(upkeep.commit(*test.freeze(changes, shrinks)));
        test.store->reader().refresh();
    };
    commit({}, GENERATE(false, true));
    const auto full_size = fs::file_size(test.file());
    for (int first = 0; first < row_count; first += 500) { // small commits free few pages
        row_changes third;
        for (int number = first; number < first + 500; number += 3) {
            third[modelled_store::key_at(number)] = std::nullopt;
        }
        commit(third, false);
    }
    REQUIRE(test.store->measure().size < test.store->measure().table_size / 8 * 9 + 200'000);

    commit({}, true);

    CHECK(fs::file_size(test.file()) < full_size / 4 * 3);
    CHECK(test.is_right());

    const fs::path link = test.settings().directory.parent_path() / "link";
    fs::create_hard_link(test.file(), link);
    commit(test.scattered(5), true);
    CHECK(fs::equivalent(test.file(), link)); // so few changes are not worth another copy
}

TEST_CASE("upkeep: the copy overtakes rows that are added after it", "[store][shrink]") {
    modelled_store test{100};
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    REQUIRE_FALSE(test.store->shrink(1).value());

    REQUIRE(upkeep.commit(*test.freeze(large_rows(360))));

    CHECK_FALSE(upkeep.is_shrinking());
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE("upkeep: a copy that cannot be made does not fail the checkpoint", "[store][shrink]") {
    modelled_store test{100};
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    test.commit(large_rows(120));
    REQUIRE(upkeep.commit(*test.freeze(erasure_of_most(test.model))));
    test.store->reader().refresh();
    REQUIRE_FALSE(test.store->shrink(1).value());
    fs::remove_all(staging_of(test.settings().directory));

    upkeep.set_calm(2s);
    REQUIRE(upkeep.commit(*test.freeze(test.scattered(10))));

    CHECK_FALSE(upkeep.wants_commit());
    test.reopen();
    CHECK(test.is_right());
}

TEST_CASE(
    "upkeep: runs stay within a third of the tables, and go when they may not stay", "[store]"
) {
    modelled_store test{4000};
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    const auto commit = [&](int count) {
        REQUIRE(upkeep.commit(*test.freeze(test.scattered(count))));
        test.store->reader().refresh();
    };
    for (int round = 0; round < 20; ++round) {
        commit(200);
        CHECK_FALSE(test.store->measure().has_too_many_runs);
    }
    if (test.format() != 4) { // the last merge has taken all of so few rows
        commit(200);
    }
    REQUIRE(test.format() == 4);
    CHECK_FALSE(upkeep.wants_commit());

    upkeep.set_calm(60s);
    CHECK(upkeep.wants_commit());
    commit(0);
    CHECK(test.format() == 2);
    CHECK(test.is_right());
}

TEST_CASE("upkeep: a large checkpoint after a calm time goes into a run", "[store][runs]") {
    constexpr int page_count = 24'000;
    constexpr int rows_per_page = 3;
    modelled_store test{0};
    const row_changes all = many_rows(table::node, page_count * rows_per_page, 1200);
    row_changes one_per_page;
    int number = 0;
    for (const auto& [key, value] : all) {
        if (++number % rows_per_page == 0) {
            one_per_page[key] = bytes(100, 'b');
        }
    }
    test.commit(all);
    test.reopen();
    checkpoint_reserve reserve{*test.store, 0};
    checkpoint_upkeep upkeep{*test.store, reserve};
    upkeep.set_calm(60s);

    REQUIRE(upkeep.commit(*test.freeze(one_per_page)));

    CHECK(test.store->measure().has_runs); // one commit merges only a part of them
}

} // namespace conclave::store::testing::runs_test
