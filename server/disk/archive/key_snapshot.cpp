#include "server/disk/archive/key_snapshot.hpp"

#include <conclave/jute.hpp>

namespace conclave::archive {

namespace {

constexpr std::int32_t key_snapshot_version = 1;
constexpr std::uint8_t end_of_rows = 0;

/// The file has the tables of etcd clients up to format 3.
bool is_in_snapshot(std::uint8_t table) {
    constexpr std::int32_t format_max = 3;
    return table < rows::table_count && rows::table_list[table].owner == rows::table_owner::etcd &&
           rows::table_list[table].format <= format_max;
}

} // namespace

result<void, std::string> read_key_snapshot(
    bytes_view file, function_ref<void(rows::table in, bytes_view key, bytes_view value)> visit
) {
    if (!file.starts_with(key_snapshot_signature) || !has_valid_checksum(file)) {
        return unexpected{"it is truncated or damaged: its SHA-256 checksum does not match"};
    }
    jute::reader in{file.substr(key_snapshot_signature.size())};
    std::int32_t version = 0;
    std::uint8_t table = 0;
    in(version, table);
    if (version != key_snapshot_version) {
        return unexpected{"a later version of Conclave has written it"};
    }
    while (table != end_of_rows) {
        const rows::table of_row{table};
        const bool is_known = is_in_snapshot(table);
        bytes_view key;
        bytes_view value;
        in(key, value, table);
        if (!in.ok() || !is_known || key.empty() || key.size() > rows::table_key_size_max) {
            return unexpected{"it is damaged: a row cannot be decoded"};
        }
        visit(of_row, key, value);
    }
    return {};
}

} // namespace conclave::archive
