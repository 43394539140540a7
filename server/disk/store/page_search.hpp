/// Searches LMDB's pages for several keys at once. Private to server/disk/store.
#pragma once

#include "server/core/rows/tables.hpp"
#include "server/disk/store/environment.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace conclave::store {

/// The mapped file of an environment.
struct mapped_pages {
    const char* begin = nullptr;
    std::size_t page_size = 0;
    std::size_t page_count = 0;
};

[[nodiscard]] mapped_pages pages_of(const environment& in);

/// One search, from the root of its table to its row.
struct page_search {
    enum class stage : std::uint8_t { entering, comparing, found, missing, not_in_memory };

    bytes_view key;
    std::uint64_t page = 0; ///< the root, at first
    stage is = stage::entering;
    std::uint16_t low = 0; ///< the nodes of the page that are left
    std::uint16_t high = 0;
    std::uint8_t depth = 0;
    // Once it is found. Only the first bytes of the value are prefetched.
    bytes_view stored_key{};
    bytes_view value{};
};

/// True if these bytes of the file can be read without waiting for the disk.
using residence_check = function_ref<bool(std::uint64_t offset, std::size_t size)>;

/// LMDB has no call for this. Its own search waits for memory about twenty times in a large table,
/// one after the other; here all searches take each step together, so that these waits overlap.
///
/// A found row is the one that LMDB returns. A page that is not as expected ends a search as
/// `missing`, so only LMDB can say that a row does not exist. Nothing outside of `in` is read.
void search_pages(
    const mapped_pages& in, std::span<page_search> searches, residence_check is_resident
);

/// Returns the leaves that follow that of `key` below the same branch page, in their order.
[[nodiscard]] std::vector<std::uint64_t>
leaves_after(const mapped_pages& in, std::uint64_t root, bytes_view key);

/// Returns the leaf that has `key`, or would take it, without reading that page.
/// `depth`: the levels of the table, with that of its leaves.
[[nodiscard]] std::optional<std::uint64_t>
leaf_for(const mapped_pages& in, std::uint64_t root, unsigned depth, bytes_view key);

/// Returns the root page of a table, as LMDB's main database has it.
[[nodiscard]] std::optional<std::uint64_t> root_of(MDB_txn* txn, rows::table table);

} // namespace conclave::store
