/// Counts the pages of the checkpoint's file that a commit cannot reuse. Private to
/// server/disk/store.
#pragma once

#include "server/disk/store/environment.hpp"

#include <cstdint>

namespace conclave::store {

/// Bytes of the pages of one table, as `txn` sees them.
[[nodiscard]] std::uint64_t table_page_size(const environment& in, MDB_txn* txn, rows::table of);

/// Bytes of the pages of all tables, as `txn` sees them.
[[nodiscard]] std::uint64_t table_page_size(const environment& in, MDB_txn* txn);

/// Bytes of the pages that the newest commit has freed. LMDB reuses them only after one more
/// commit. Precondition: `txn` only reads.
[[nodiscard]] std::uint64_t newly_freed_size(const environment& in, MDB_txn* txn);

} // namespace conclave::store
