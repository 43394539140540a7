#include "server/disk/store/page_use.hpp"

#include <cstring>

namespace conclave::store {

std::uint64_t table_page_size(const environment& in, MDB_txn* txn, rows::table of) {
    MDB_stat pages{};
    if (guarded([&] { return mdb_stat(txn, in.database(of), &pages); }) != MDB_SUCCESS) {
        return 0;
    }
    return (pages.ms_branch_pages + pages.ms_leaf_pages + pages.ms_overflow_pages) * in.page_size();
}

std::uint64_t table_page_size(const environment& in, MDB_txn* txn) {
    std::uint64_t size = 0;
    for (const rows::table each : all_tables) {
        size += table_page_size(in, txn, each);
    }
    return size;
}

/// The key of a record in the free list is the number of the transaction that has freed the pages.
/// Its value begins with their count.
std::uint64_t newly_freed_size(const environment& in, MDB_txn* txn) {
    constexpr MDB_dbi free_pages = 0;
    std::size_t newest = mdb_txn_id(txn);
    MDB_val key{sizeof newest, &newest};
    MDB_val value{};
    std::size_t count = 0;
    MDB_cursor* raw = nullptr;
    if (mdb_cursor_open(txn, free_pages, &raw) != MDB_SUCCESS) {
        return 0;
    }
    const cursor closing{raw};
    const int code = guarded([&] { return mdb_cursor_get(raw, &key, &value, MDB_SET); });
    if (code == MDB_SUCCESS && value.mv_size >= sizeof count) {
        std::memcpy(&count, value.mv_data, sizeof count);
    }
    return std::uint64_t{count} * in.page_size();
}

} // namespace conclave::store
