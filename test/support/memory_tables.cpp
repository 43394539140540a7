#include "test/support/memory_tables.hpp"

#include <algorithm>

#include "conclave/assert.hpp"
#include "conclave/jute.hpp"

namespace conclave::test {

namespace {

std::size_t index_of(rows::table which) {
    return static_cast<std::size_t>(which);
}

} // namespace

std::optional<bytes_view> memory_tables::get(rows::table in, bytes_view key) const {
    const row_map& rows = visible_[index_of(in)];
    const auto found = rows.find(key);
    if (on_read && found != rows.end()) {
        on_read(in, key);
    }
    return found == rows.end() ? std::nullopt : std::optional<bytes_view>{found->second};
}

void memory_tables::scan(
    rows::table in, bytes_view prefix, function_ref<bool(bytes_view key, bytes_view value)> visit
) const {
    scan_from(in, prefix, prefix, visit);
}

void memory_tables::scan_from(
    rows::table in,
    bytes_view prefix,
    bytes_view from,
    function_ref<bool(bytes_view key, bytes_view value)> visit
) const {
    const row_map& rows = visible_[index_of(in)];
    for (auto next = rows.lower_bound(std::max(prefix, from));
         next != rows.end() && bytes_view{next->first}.starts_with(prefix);
         ++next) {
        if (on_read) {
            on_read(in, next->first);
        }
        if (!visit(next->first, next->second)) {
            return;
        }
    }
}

rows::key_marks memory_tables::prefetch(
    rows::table in, std::span<const bytes_view> keys, rows::value_part wanted
) const {
    if (in == rows::table::kv_event && wanted == rows::value_part::whole) {
        has_fetched_whole_change = true;
    }
    rows::key_marks on_disk;
    for (std::size_t index = 0; is_on_disk && index < keys.size(); ++index) {
        on_disk[index] = !keys[index].empty() && is_on_disk(in, keys[index]);
    }
    return on_disk;
}

std::optional<bytes_view>
memory_tables::prefetch_scan(rows::table in, const rows::scan_part& next) const {
    const row_map& all = visible_[index_of(in)];
    bytes_view last;
    int count = 0;
    for (auto row = all.lower_bound(next.from); has_cold_scans && row != all.end(); ++row) {
        if (++count > 3 || is_on_disk(in, row->first)) {
            return last;
        }
        last = row->first;
        if (!next.end.empty() && last >= next.end) {
            break;
        }
    }
    return std::nullopt;
}

void memory_tables::refresh() {
    for (std::size_t index = 0; index < rows::table_count; ++index) {
        for (auto& [key, value] : committed_[index]) {
            if (value) {
                visible_[index].insert_or_assign(key, *std::move(value));
            } else {
                visible_[index].erase(key);
            }
        }
        committed_[index].clear();
    }
}

void memory_tables::commit(const rows::change_set& changes) {
    for (std::size_t index = 0; index < rows::table_count; ++index) {
        for (const auto& each : changes.in_order(static_cast<rows::table>(index))) {
            committed_[index].insert_or_assign(bytes{each.key}, std::optional<bytes>{each.value});
        }
    }
    ++commit_count_;
}

bytes memory_tables::dump() const {
    memory_tables newest = *this;
    newest.refresh();
    bytes dumped;
    jute::writer to{dumped};
    for (const row_map& rows : newest.visible_) {
        to(static_cast<std::int32_t>(rows.size()));
        for (const auto& [key, value] : rows) {
            to(bytes_view{key}, bytes_view{value});
        }
    }
    return dumped;
}

memory_tables memory_tables::restored_from(bytes_view dumped) {
    memory_tables restored;
    jute::reader from{dumped};
    for (row_map& rows : restored.visible_) {
        std::int32_t count = 0;
        from(count);
        for (; from.ok() && count > 0; --count) {
            bytes_view key;
            bytes_view value;
            from(key, value);
            rows.emplace_hint(rows.end(), key, value);
        }
    }
    CONCLAVE_ASSERT(from.ok() && from.rest().empty());
    return restored;
}

bool memory_tables::damage(rows::table in, bytes_view key) {
    refresh();
    row_map& rows = visible_[index_of(in)];
    const auto found = rows.find(key);
    if (found == rows.end() || found->second.empty()) {
        return false;
    }
    char& octet = found->second[found->second.size() / 2];
    octet = static_cast<char>(octet ^ 1);
    return true;
}

bool memory_tables::lose(rows::table in, bytes_view key) {
    refresh();
    return visible_[index_of(in)].erase(bytes{key}) > 0;
}

std::size_t memory_tables::row_count(rows::table in) const {
    return visible_[index_of(in)].size();
}

} // namespace conclave::test
