/// The scans and prefetches of a write buffer that shows the tables of one tenant.
#include "server/core/rows/write_buffer.hpp"

namespace conclave::rows {

void write_buffer::scan_of_tenant(
    table in,
    bytes_view prefix,
    bytes_view from,
    function_ref<bool(bytes_view key, bytes_view value)> visit,
    erased_visitor pass,
    value_part wanted
) const {
    whole_->scan_from(
        stored_table(in),
        stored_key(tenant_, in, prefix),
        from.empty() ? bytes{} : stored_key(tenant_, in, from),
        [&](bytes_view key, bytes_view value) {
            return visit(key.substr(tenant_prefix_size), value);
        },
        [&](bytes_view key) { return pass(key.substr(tenant_prefix_size)); },
        wanted
    );
}

key_marks
write_buffer::prefetch_of_tenant(table in, std::span<bytes_view> keys, value_part wanted) const {
    std::array<bytes, prefetch_count_max> stored;
    std::array<bytes_view, prefetch_count_max> views;
    for (std::size_t index = 0; index < keys.size(); ++index) {
        if (!keys[index].empty()) {
            views.at(index) = stored.at(index) = stored_key(tenant_, in, keys[index]);
        }
    }
    const key_marks on_disk =
        whole_->prefetch(stored_table(in), {views.data(), keys.size()}, wanted);
    for (std::size_t index = 0; index < keys.size(); ++index) {
        keys[index] = views.at(index).empty() ? bytes_view{} : keys[index];
    }
    return on_disk;
}

std::optional<bytes_view>
write_buffer::prefetch_scan_of_tenant(table in, const scan_part& next) const {
    const bytes prefix = stored_key(tenant_, in, {});
    const bytes from = stored_key(tenant_, in, next.from);
    bytes end = stored_key(tenant_, in, next.end);
    if (next.end.empty()) {
        ++end.back(); // the number of the next table
    }
    const auto last = base_.prefetch_scan(stored_table(in), {from, end, next.wanted});
    if (!last || (*last > prefix && !last->starts_with(prefix))) {
        return std::nullopt;
    }
    return *last > prefix ? last->substr(tenant_prefix_size) : bytes_view{};
}

} // namespace conclave::rows
