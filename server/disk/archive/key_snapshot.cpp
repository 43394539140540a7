#include "server/disk/archive/key_snapshot.hpp"

#include <conclave/jute.hpp>

namespace conclave::archive {

namespace {

constexpr std::int32_t key_snapshot_version = 1;
constexpr std::uint8_t end_of_rows = 0;

/// Version 1 holds the tables of etcd clients up to format 3. A later table needs a new version.
bool is_in_snapshot(std::uint8_t table) {
    constexpr std::int32_t format_max = 3;
    static_assert(std::ranges::none_of(rows::table_list, [](const rows::table_facts& each) {
        return each.owner == rows::table_owner::etcd && each.format > format_max;
    }));
    return table < rows::table_count && rows::table_list[table].owner == rows::table_owner::etcd;
}

} // namespace

void key_snapshot_writer::write(bytes& out, std::size_t size) {
    const std::size_t size_before = out.size();
    if (written_size_ == 0) {
        out += key_snapshot_signature;
        jute::writer{out}(key_snapshot_version);
    }
    while (!is_complete() && out.size() < size) {
        if (!is_in_snapshot(table_)) {
            ++table_;
            continue;
        }
        const bytes first = std::exchange(next_key_, {});
        from_.scan_from(rows::table{table_}, {}, first, [&](bytes_view key, bytes_view value) {
            if (out.size() >= size) {
                next_key_ = key;
                return false;
            }
            jute::writer{out}(table_, key, value);
            return true;
        });
        if (next_key_.empty()) {
            ++table_;
        }
    }
    written_size_ += out.size() - size_before;
    if (is_complete()) {
        const std::size_t padding = snapshot_block_size - written_size_ % snapshot_block_size;
        out.append(padding, end_of_rows);
        written_size_ += padding;
    }
}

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
