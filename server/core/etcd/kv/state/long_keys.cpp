/// Keys that are too long for a row of their own.
#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <conclave/checksum.hpp>
#include <conclave/jute.hpp>

#include <algorithm>

namespace conclave::kv {

using rows::table;

namespace {

/// Bytes that a long key takes besides itself. The real number depends on what the server has
/// removed already, so it must not be used for a decision.
constexpr std::size_t long_key_overhead = 100;

} // namespace

std::vector<key_table::long_key> key_table::decode_long(bytes_view start, bytes_view row) {
    std::vector<long_key> keys;
    std::uint32_t checksum = 0;
    jute::reader in{row};
    in(keys);
    const bytes_view content = row.substr(0, row.size() - in.rest().size());
    in(checksum);
    if (!in.ok() || !in.rest().empty() || keys.empty() || crc32c(content) != checksum) {
        throw rows::corrupt_state{table::kv_key, start, "the row of long keys is damaged"};
    }
    return keys;
}

std::vector<key_table::long_key> key_table::read_long(bytes_view start) const {
    const std::optional<bytes_view> row = rows_.get(table::kv_key, start);
    return row ? decode_long(start, *row) : std::vector<long_key>{};
}

void key_table::write_long(bytes_view start, const std::vector<long_key>& keys) {
    if (keys.empty()) {
        return rows_.erase(table::kv_key, start);
    }
    bytes row;
    jute::writer to{row};
    to(keys);
    to(crc32c(row));
    rows_.put(table::kv_key, start, row);
}

void key_table::put_long(bytes_view key, const key_record& record) {
    const bytes_view start = key.substr(0, long_key_size);
    const bytes_view rest = key.substr(long_key_size);
    key_record without_value = record;
    without_value.value.reset();
    bytes encoded(encoded_size(without_value), '\0');
    encode(without_value, encoded.data());
    std::vector<long_key> keys = read_long(start);
    const auto place = std::lower_bound(
        keys.begin(),
        keys.end(),
        rest,
        [](const long_key& each, bytes_view sought) { return each.rest < sought; }
    );
    if (place != keys.end() && place->rest == rest) {
        place->row = encoded;
    } else {
        keys.insert(place, {rest, encoded});
    }
    write_long(start, keys);
}

void key_table::erase_long(bytes_view key) {
    const bytes_view start = key.substr(0, long_key_size);
    std::vector<long_key> keys = read_long(start);
    std::erase_if(keys, [&](const long_key& each) {
        return each.rest == key.substr(long_key_size);
    });
    write_long(start, keys);
}

bool key_table::for_each_long(bytes_view from, bytes_view start, bytes_view row, visitor visit) {
    bytes key{start};
    for (const long_key& each : decode_long(start, row)) {
        key.replace(long_key_size, bytes::npos, each.rest);
        if (key >= from) {
            const std::optional<key_row> opened = key_row::open(each.row, false);
            if (!opened) {
                throw rows::corrupt_state{table::kv_key, key, "the row is damaged"};
            }
            if (!visit(key, *opened)) {
                return false;
            }
        }
    }
    return true;
}

bool key_table::has_room(bytes_view key, std::int64_t compacted, std::size_t size_max) const {
    if (key.size() < long_key_size) {
        return true;
    }
    const bytes_view rest = key.substr(long_key_size);
    std::size_t size = 0;
    for (const long_key& each : read_long(key.substr(0, long_key_size))) {
        const std::optional<key_row> row = key_row::open(each.row, false);
        const bool exists = row && !row->is_deleted();
        if (exists && each.rest == rest) {
            return true;
        }
        if (exists || (row && row->mod_revision() >= compacted)) {
            size += each.rest.size() + long_key_overhead;
        }
    }
    return size == 0 || size + rest.size() + long_key_overhead <= size_max;
}

} // namespace conclave::kv
