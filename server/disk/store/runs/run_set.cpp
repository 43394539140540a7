#include "server/disk/store/runs/run_set.hpp"

#include "server/core/rows/checked_row.hpp"
#include "server/disk/store/pages/page_size.hpp"
#include "server/disk/store/readahead/leaf_readahead.hpp"

#include <xxhash.h>

#include <utility>

namespace conclave::store {

namespace {

bool has_blocks(const pinned_commit& commit) {
    constexpr bytes_view prefix = run_list_key.substr(0, 1);
    table_cursor meta = commit.cursor(rows::table::meta);
    return meta.seek(prefix) && meta.row().key.starts_with(prefix);
}

/// After a reboot, thousands of these pages are on disk.
void request_hashes(const pinned_commit& commit, const run& of) {
    constexpr std::uint64_t stride = 8; // a page usually has the hashes of more blocks than that
    leaf_readahead readahead{commit};
    for (std::uint64_t block = of.first_block; block < of.end_block; block += stride) {
        readahead.expect(rows::table::meta, key_of_hashes(block));
    }
}

/// Repeats what the checkpoints did to the index, without the entries that are merged since.
run_index read_index(const pinned_commit& commit, const run_list& list) {
    run_index index{{}, list.entry_count};
    std::uint64_t entry_count = 0;
    for (const run& each : list.runs) {
        request_hashes(commit, each);
        for (std::uint64_t block = each.first_block; block < each.end_block; ++block) {
            const bytes key = key_of_hashes(block);
            const auto hashes = rows::decode_checked<std::vector<std::uint32_t>>(
                rows::table::meta, key, read_row_of_runs(commit, key)
            );
            for (const std::uint32_t hash : hashes) {
                index.prefetch(hash);
            }
            const std::size_t first = block == each.first_block ? each.first_entry : 0;
            for (std::size_t entry = first; entry < hashes.size(); ++entry) {
                if (++entry_count > list.entry_count) {
                    report_damaged_runs("the runs have more entries than their list says");
                }
                if (hashes[entry] % 2 == 0) {
                    index.erase(hashes[entry] + 1);
                } else {
                    index.assign(hashes[entry], run_set::place_of(block, entry));
                }
            }
        }
    }
    return index;
}

} // namespace

bytes_view read_row_of_runs(
    const pinned_commit& commit, bytes_view key, rows::value_part wanted, row_place guess
) {
    const std::optional<stored_row> found = commit.find(rows::table::meta, key, wanted, guess);
    if (!found) {
        report_damaged_runs("a block is missing");
    }
    return found->value;
}

std::shared_ptr<const run_set> run_set::of(const pinned_commit& commit) {
    const std::optional<bytes_view> row = commit.get(rows::table::meta, run_list_key);
    if (!row) {
        // A later format does not tell whether there are runs, but their blocks do.
        if (commit.format() == format_with_runs ||
            (commit.format() > format_with_runs && has_blocks(commit))) {
            report_damaged_runs("the list of the runs is missing");
        }
        return nullptr;
    }
    auto list = rows::decode_checked<run_list>(rows::table::meta, run_list_key, *row);
    std::shared_ptr<const run_set> known = commit.file().remembered_runs();
    if (known != nullptr && known->list.hash_seed == list.hash_seed &&
        known->list.version == list.version) {
        return known;
    }
    run_index index = read_index(commit, list);
    auto loaded = std::make_shared<run_set>(run_set{std::move(list), std::move(index)});
    if (known == nullptr) {
        commit.file().remember_runs(loaded);
    }
    return loaded;
}

std::uint32_t run_set::hash_of(rows::table in, bytes_view key) const {
    const std::uint64_t seed = list.hash_seed + static_cast<std::uint64_t>(in);
    return static_cast<std::uint32_t>(XXH3_64bits_withSeed(key.data(), key.size(), seed)) | 1U;
}

std::optional<run_place> run_set::find_place(std::uint32_t hash) const {
    const std::optional<std::uint32_t> place = index.find(hash);
    if (!place) {
        return std::nullopt;
    }
    const std::uint64_t age = (list.next_block - *place / run_block_entry_count_max) % block_span;
    return run_place{list.next_block - age, *place % run_block_entry_count_max};
}

std::optional<run_entry> run_set::find(
    const pinned_commit& commit, rows::table table, bytes_view key, row_place guess
) const {
    if (!may_be_in_runs(table)) {
        return std::nullopt;
    }
    const std::uint32_t hash = hash_of(table, key);
    const std::optional<run_place> place = find_place(hash);
    if (!place) {
        return std::nullopt;
    }
    const run_block block{
        read_row_of_runs(commit, key_of_block(place->block), rows::value_part::none, guess)};
    for (const bytes_view part : block.parts_of(place->entry)) {
        commit.pages().verify(part);
    }
    const run_entry found = block.at(place->entry);
    if (found.value && block.table() == table && found.key == key) {
        return found;
    }
    // A damaged key must not pass for that of another row: the table's value is out of date.
    if (!found.value || hash_of(block.table(), found.key) != hash) {
        report_damaged_runs("an entry does not match its hash");
    }
    return std::nullopt;
}

std::uint64_t run_set::size() const {
    std::uint64_t block_count = 0;
    for (const run& each : list.runs) {
        block_count += each.end_block - each.first_block;
    }
    return block_count * standard_page_size;
}

} // namespace conclave::store
