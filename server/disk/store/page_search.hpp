/// Searches LMDB's pages for several keys at once. Private to server/disk/store.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <span>

namespace conclave::store {

/// The mapped file of an environment.
struct mapped_pages {
    const char* begin = nullptr;
    std::size_t page_size = 0;
    std::size_t page_count = 0;
};

/// One search, from the root of its table to its row.
struct page_search {
    enum class stage : std::uint8_t { entering, comparing, found, missing, not_in_memory };

    bytes_view key;
    std::uint64_t page = 0; ///< the root, at first
    stage is = stage::entering;
    std::uint16_t low = 0; ///< the nodes of the page that are left
    std::uint16_t high = 0;
    std::uint8_t depth = 0;
    bytes_view value{}; ///< once it is found; only its first bytes are prefetched
};

/// True if these bytes of the file can be read without waiting for the disk.
using residence_check = function_ref<bool(std::uint64_t offset, std::size_t size)>;

/// LMDB has no call for this. Its own search waits for memory about twenty times in a large table,
/// one after the other; here all searches take each step together, so that these waits overlap.
///
/// Only to bring memory closer: answers come from LMDB. So a page that is not as expected merely
/// ends a search, and nothing outside of `in` is read.
void search_pages(
    const mapped_pages& in, std::span<page_search> searches, residence_check is_resident
);

/// Returns the root page in the record of a named database, as LMDB's main database has it.
[[nodiscard]] std::optional<std::uint64_t> root_in(bytes_view database_record);

} // namespace conclave::store
