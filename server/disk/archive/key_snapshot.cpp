#include "server/disk/archive/key_snapshot.hpp"

#include <conclave/jute.hpp>

namespace conclave::archive {

namespace {

constexpr std::int32_t key_snapshot_version = 1;
constexpr std::uint8_t end_of_rows = 0;

static_assert(
    static_cast<std::size_t>(rows::table::kv_access) + 1 == rows::table_count,
    "a new table either needs a new version of this file, or must be left out of it"
);

} // namespace

void key_snapshot_writer::write(bytes& out, std::size_t size) {
    const std::size_t size_before = out.size();
    if (written_size_ == 0) {
        out += key_snapshot_signature;
        jute::writer{out}(key_snapshot_version);
    }
    while (!is_complete() && out.size() < size) {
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
        const bool is_known = of_row >= rows::table::kv_key && table < rows::table_count;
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
