/// The rows of table `meta` that hold runs (docs/formats/checkpoint.md). Private to
/// server/disk/store.
#pragma once

#include "server/core/rows/tables.hpp"

#include <conclave/types.hpp>

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

namespace conclave::store {

inline constexpr bytes_view run_list_key = "~runs";

/// Such a value fills one page of 4 KiB. A larger one would need free pages that are adjacent.
inline constexpr std::size_t run_block_size_max = 4080;
inline constexpr std::size_t run_block_entry_count_max = 256;

/// Bytes of key and value. A larger row nearly has a page of its own, and gains nothing in a run.
inline constexpr std::size_t run_row_size_max = 1340;

[[nodiscard]] constexpr bool may_be_in_runs(rows::table in) {
    return rows::holds_values(in);
}

/// True for the rows that this file describes. Nothing outside the store sees them.
[[nodiscard]] constexpr bool is_row_of_runs(rows::table in, bytes_view key) {
    return in == rows::table::meta && key.starts_with('~');
}

[[nodiscard]] bytes key_of_block(std::uint64_t number);
[[nodiscard]] bytes key_of_hashes(std::uint64_t block_number);

/// A place in the order in which entries are merged: all keys of all tables, again and again.
template <class Key>
struct merge_position {
    std::uint64_t lap = 0;
    std::uint8_t table = 0;
    Key key{};

    friend auto operator<=>(const merge_position&, const merge_position&) = default;

    static void fields(auto& archive, auto& at) { archive(at.lap, at.table, at.key); }
};

/// The entries of one checkpoint that are not merged yet.
struct run {
    std::uint64_t first_block = 0;
    std::uint32_t first_entry = 0; ///< of that block
    std::uint64_t end_block = 0;

    static void fields(auto& archive, auto& each) {
        archive(each.first_block, each.first_entry, each.end_block);
    }
};

/// Row `run_list_key`.
struct run_list {
    std::int32_t row_format = 0; ///< the format that the checkpoint has without its runs
    std::uint64_t hash_seed = 0;
    std::uint64_t version = 0; ///< grows with each change
    std::uint64_t next_block = 0;
    std::uint64_t entry_count = 0;
    merge_position<bytes> merged; ///< all entries are after it
    std::vector<run> runs;        ///< oldest first; none is empty

    static void fields(auto& archive, auto& list) {
        archive(list.row_format, list.hash_seed, list.version, list.next_block);
        archive(list.entry_count, list.merged, list.runs);
    }
};

struct run_entry {
    bytes_view key;
    std::optional<bytes_view> value; ///< nothing cancels the older entries of the row
};

/// Collects the entries of a block, and their hashes.
class run_block_builder {
public:
    [[nodiscard]] bool has_room_for(const run_entry& next) const;

    void add(const run_entry& next, std::uint32_t hash);

    [[nodiscard]] std::size_t count() const { return ends_.size(); }

    [[nodiscard]] bytes encode_block(std::uint64_t lap, rows::table in) const;
    [[nodiscard]] bytes encode_hashes() const;

    void clear();

private:
    bytes entries_;
    std::vector<std::uint16_t> ends_;
    std::vector<std::uint32_t> hashes_;
};

/// A view of an encoded block. Its functions throw `rows::corrupt_state` if it is damaged.
class run_block {
public:
    explicit run_block(bytes_view encoded);

    void verify_checksum() const;

    [[nodiscard]] std::uint64_t lap() const { return lap_; }

    [[nodiscard]] rows::table table() const { return static_cast<rows::table>(table_); }

    [[nodiscard]] std::size_t count() const { return count_; }

    [[nodiscard]] run_entry at(std::size_t index) const;

    /// Returns the bytes that `at` reads: the start of the block, and the entry.
    [[nodiscard]] std::array<bytes_view, 2> parts_of(std::size_t index) const;

private:
    bytes_view encoded_;
    std::uint64_t lap_ = 0;
    std::uint8_t table_ = 0;
    std::uint16_t count_ = 0;
};

/// Throws `rows::corrupt_state`.
[[noreturn]] void report_damaged_runs(bytes_view problem);

} // namespace conclave::store
