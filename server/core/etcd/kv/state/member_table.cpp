#include "server/core/etcd/kv/state/member_table.hpp"

#include "server/core/rows/checked_row.hpp"

namespace conclave::kv {

namespace {

using rows::table;

constexpr bytes_view member_name = "member";

bytes key_of(std::uint64_t id) {
    bytes key{member_name};
    jute::writer{key}(id);
    return key;
}

} // namespace

bytes_view member_table::find_encoded(std::uint64_t id) const {
    const bytes key = key_of(id);
    const std::optional<bytes_view> row = rows_.get(table::kv_meta, key);
    return row ? rows::decode_checked<bytes_view>(table::kv_meta, key, *row) : bytes_view{};
}

std::optional<member> member_table::find(std::uint64_t id) const {
    const bytes_view encoded = find_encoded(id);
    return encoded.empty() ? std::nullopt : decode<member>(encoded);
}

void member_table::put(std::uint64_t id, bytes_view encoded) {
    rows_.put(table::kv_meta, key_of(id), rows::encode_checked(encoded));
}

void member_table::for_each(function_ref<void(bytes_view encoded)> visit) const {
    rows_.scan(table::kv_meta, member_name, [&](bytes_view key, bytes_view value) {
        visit(rows::decode_checked<bytes_view>(table::kv_meta, key, value));
        return true;
    });
}

} // namespace conclave::kv
