#include "server/disk/store/row_writer.hpp"

#include "server/disk/store/resident_windows.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <utility>

namespace conclave::store {

row_writer::row_writer(const environment& in, transaction txn, std::size_t resident_size_max)
    : environment_(in)
    , txn_(std::move(txn))
    , resident_size_max_(resident_size_max)
    , is_larger_(in.used_size() > resident_size_max) {}

void row_writer::write(rows::table in, bytes_view key, const rows::change_set::row& row) {
    CONCLAVE_ASSERT(!key.empty() && key.size() <= rows::table_key_size_max);
    if (has_failed()) {
        return;
    }
    open_table& table = tables_.at(static_cast<std::size_t>(in));
    if (table.position == nullptr) {
        code_ = guarded([&] { return open(in, table); });
    }
    if (!has_failed()) {
        code_ = guarded([&] { return row ? put(table, key, *row) : erase(table, key); });
    }
    trim();
}

int row_writer::commit() {
    tables_ = {};
    if (!has_failed()) {
        code_ = guarded([&] { return mdb_txn_commit(txn_.release()); });
    }
    txn_.reset();
    return code_;
}

int row_writer::open(rows::table in, open_table& into) const {
    MDB_cursor* raw = nullptr;
    if (const int code = mdb_cursor_open(txn(), environment_.database(in), &raw);
        code != MDB_SUCCESS) {
        return code;
    }
    into.position.reset(raw);
    MDB_val key{};
    MDB_val value{};
    const int code = mdb_cursor_get(raw, &key, &value, MDB_LAST);
    if (code == MDB_SUCCESS) {
        into.last_key = view_of(key);
    }
    return code == MDB_NOTFOUND ? MDB_SUCCESS : code;
}

/// Reserves the room and fills it: the place tells whether this row shares a page with the last
/// one.
int row_writer::put(open_table& table, bytes_view key, bytes_view value) {
    // LMDB leaves each page half empty unless it knows that rows are appended.
    const bool is_last = key > table.last_key;
    if (is_last) {
        table.last_key = key;
    }
    MDB_val name = value_of(key);
    MDB_val room{value.size(), nullptr};
    const unsigned int flags = MDB_RESERVE | (is_last ? MDB_APPEND : 0U);
    const int code = mdb_cursor_put(table.position.get(), &name, &room, flags);
    if (code == MDB_SUCCESS) {
        value.copy(static_cast<char*>(room.mv_data), value.size());
        count_page(static_cast<const char*>(room.mv_data));
    }
    return code;
}

int row_writer::erase(const open_table& table, bytes_view key) {
    MDB_val name = value_of(key);
    MDB_val value{};
    const int code = mdb_cursor_get(table.position.get(), &name, &value, MDB_SET_KEY);
    if (code != MDB_SUCCESS) {
        // A row that was created and erased between two checkpoints was never here.
        return code == MDB_NOTFOUND ? MDB_SUCCESS : code;
    }
    count_page(view_of(name).data());
    return mdb_cursor_del(table.position.get(), 0);
}

void row_writer::count_page(const char* at) {
    const auto address = reinterpret_cast<std::uintptr_t>(at);
    const std::uintptr_t distance = std::max(address, last_) - std::min(address, last_);
    page_count_ += distance >= environment_.page_size() ? 1 : 0;
    last_ = address;
}

/// Each page that is changed was read through the map first, and a page fault maps a whole window.
void row_writer::trim() {
    const std::size_t mapped = (page_count_ - trimmed_at_) * resident_windows::window_size;
    if (is_larger_ && mapped > resident_size_max_) {
        environment_.drop_resident();
        trimmed_at_ = page_count_;
    }
}

} // namespace conclave::store
