#include "server/disk/store/leaf_readahead.hpp"

#include <fcntl.h>
#include <utility>

namespace conclave::store {

void leaf_readahead::open(rows::table in) {
    table_ = in;
    pages_ = pages_of(environment_);
    mdb_env_get_fd(environment_.handle(), &descriptor_);
    MDB_stat statistics{};
    const int code =
        guarded([&] { return mdb_stat(txn_, environment_.database(in), &statistics); });
    root_ = (code == MDB_SUCCESS ? root_of(txn_, in) : std::nullopt).value_or(pages_.page_count);
    depth_ = statistics.ms_depth;
}

void leaf_readahead::request_leaf(rows::table in, bytes_view key) {
    if (table_ != in) {
        open(in);
    }
    const std::optional<std::uint64_t> leaf = leaf_for(pages_, root_, depth_, key);
    if (leaf && std::exchange(last_leaf_, *leaf) != *leaf) {
        const auto size = static_cast<off_t>(pages_.page_size);
        ::posix_fadvise(descriptor_, static_cast<off_t>(*leaf) * size, size, POSIX_FADV_WILLNEED);
    }
}

} // namespace conclave::store
