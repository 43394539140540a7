/// Reads the leaves of known keys ahead while the kernel does not. Private to server/disk/store.
#pragma once

#include "server/disk/store/page_search.hpp"

#include <cstdint>
#include <optional>

namespace conclave::store {

/// LMDB would wait for one page after the other in a file that is large for the memory, also for
/// those that it changes. This class asks for them earlier. A wrong guess only costs time.
class leaf_readahead {
public:
    /// So many rows should be announced before the first of them is used.
    static constexpr std::size_t distance = 256;

    leaf_readahead(const environment& in, MDB_txn* txn) : environment_(in), txn_(txn) {}

    /// The transaction will read, write or erase that row soon.
    void expect(rows::table in, bytes_view key) {
        if (!environment_.reads_ahead() && environment_.map_begin() != nullptr) {
            request_leaf(in, key);
        }
    }

private:
    void open(rows::table in);
    void request_leaf(rows::table in, bytes_view key);

    const environment& environment_;
    MDB_txn* txn_;
    mapped_pages pages_;
    int descriptor_ = -1;
    std::optional<rows::table> table_;
    std::uint64_t root_ = 0; ///< of `table_`, as of the last commit
    unsigned depth_ = 0;
    std::uint64_t last_leaf_ = 0;
};

} // namespace conclave::store
