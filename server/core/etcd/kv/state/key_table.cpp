#include "server/core/etcd/kv/state/key_table.hpp"

#include "server/core/rows/corrupt_state.hpp"

#include <array>

namespace conclave::kv {

namespace {

using rows::table;

key_row open_row(bytes_view key, bytes_view encoded, bool is_checked) {
    const std::optional<key_row> row = key_row::open(encoded, is_checked);
    if (!row) {
        throw rows::corrupt_state{table::kv_key, key, "the row is damaged"};
    }
    return *row;
}

} // namespace

std::optional<key_row> key_table::find(bytes_view key) const {
    if (key.size() >= long_key_size) {
        for (const long_key& each : read_long(key.substr(0, long_key_size))) {
            if (each.rest == key.substr(long_key_size)) {
                return open_row(key, each.row, false);
            }
        }
        return std::nullopt;
    }
    if (key.empty()) {
        return std::nullopt;
    }
    const auto found = rows_.find(table::kv_key, key);
    return found ? std::optional{open_row(key, found->value, !found->is_buffered)} : std::nullopt;
}

rows::key_marks key_table::prefetch(std::span<const bytes_view> keys) const {
    std::array<bytes_view, rows::prefetch_count_max> row_keys;
    for (std::size_t index = 0; index < keys.size(); ++index) {
        row_keys.at(index) = keys[index].substr(0, long_key_size);
    }
    return rows_.prefetch(table::kv_key, {row_keys.data(), keys.size()});
}

void key_table::insert(bytes_view key, const key_record& record) {
    if (key.size() >= long_key_size) {
        return put_long(key, record);
    }
    encode(record, rows_.insert_space(table::kv_key, key, encoded_size(record)));
}

void key_table::update(bytes_view key, const key_record& record) {
    if (key.size() >= long_key_size) {
        return put_long(key, record);
    }
    encode(record, rows_.update_space(table::kv_key, key, encoded_size(record)));
}

void key_table::erase(bytes_view key) {
    if (key.size() >= long_key_size) {
        return erase_long(key);
    }
    rows_.erase(table::kv_key, key);
}

void key_table::for_each(bytes_view from, visitor visit) const {
    for_each(from, visit, [](bytes_view /*key*/) { return true; });
}

void key_table::for_each(bytes_view from, visitor visit, rows::write_buffer::erased_visitor pass)
    const {
    const auto visit_row = [&](bytes_view key, bytes_view value) {
        if (key.size() == long_key_size) {
            return for_each_long(from, key, value, visit);
        }
        return visit(key, open_row(key, value, true));
    };
    const auto pass_row = [&](bytes_view key) {
        return pass(std::max(key, from));
    };
    rows_.scan_from(table::kv_key, {}, from.substr(0, long_key_size), visit_row, pass_row);
}

} // namespace conclave::kv
