#include "server/core/etcd/kv/state/event_table.hpp"

#include "server/core/etcd/kv/state/row_writer.hpp"
#include "server/core/etcd/kv/state/wide_hash.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <conclave/jute.hpp>

#include <xxhash.h>

#include <array>
#include <string>

namespace conclave::kv {

namespace {

using rows::table;

// The flags of a row.
constexpr std::uint8_t event_is_deletion = 1;
constexpr std::uint8_t event_has_distant = 2;

constexpr std::size_t put_fields_size = 4 * sizeof(std::int64_t);

/// The key of a change's row.
class place_key {
public:
    explicit place_key(const change_place& of) { row_writer{encoded_.data()}(of); }

    [[nodiscard]] bytes_view view() const { return {encoded_.data(), encoded_.size()}; }

private:
    std::array<char, place_size> encoded_{};
};

[[noreturn]] void refuse(const change_place& at, bytes_view problem) {
    throw rows::corrupt_state{
        table::kv_event, std::to_string(at.revision) + '.' + std::to_string(at.sub), problem};
}

change_place decode_place(bytes_view key) {
    change_place at;
    jute::reader in{key};
    in(at);
    if (!in.ok() || !in.rest().empty()) {
        refuse(at, "the key of the row is damaged");
    }
    return at;
}

/// The size of a row without its key and value.
constexpr std::size_t fixed_row_size(bool is_put, bool has_distant) {
    return 1 + (is_put ? put_fields_size : 0) + place_size + (has_distant ? place_size : 0) +
           sizeof(std::int32_t) + checksum_size;
}

/// Reads the fields in front of the value. @return false if the row cannot be one.
bool read_fields(jute::reader& in, event_record& into) {
    std::uint8_t flags = 0;
    in(flags);
    into.type = (flags & event_is_deletion) != 0 ? event_type::deletion : event_type::put;
    if (into.type == event_type::put) {
        in(into.create_revision, into.version, into.lease, into.value_hash);
    }
    in(into.previous);
    if ((flags & event_has_distant) != 0) {
        in(into.distant);
    }
    in(into.key);
    return in.ok() && flags <= (event_is_deletion | event_has_distant) && !into.key.empty();
}

/// @param is_checked  false for rows in memory, which need no check
event_record
decode_event(const change_place& at, bytes_view row, bool wants_value, bool is_checked) {
    event_record read;
    jute::reader in{row};
    if (!read_fields(in, read)) {
        refuse(at, "the row is damaged");
    }
    const bytes_view head = row.substr(0, row.size() - in.rest().size());
    std::uint32_t checksum = 0;
    in(checksum);
    if (!in.ok() || (is_checked && crc32c(head) != checksum)) {
        refuse(at, "the row is damaged");
    }
    if (wants_value) {
        read.value = in.rest();
        if (is_checked && read.type == event_type::put &&
            hash_value(read.value) != read.value_hash) {
            refuse(at, "the value is damaged");
        }
    }
    return read;
}

} // namespace

std::uint64_t hash_value(bytes_view value) {
#ifdef __x86_64__
    if (__builtin_cpu_supports("avx2") != 0) {
        return wide_hash(value.data(), value.size());
    }
#endif
    return XXH3_64bits(value.data(), value.size());
}

std::size_t stored_size(const event_record& of) {
    return place_size + fixed_row_size(of.type == event_type::put, of.distant.exists()) +
           of.key.size() + of.value.size();
}

std::size_t stored_put_size_max(std::size_t key_size, std::size_t value_size) {
    return place_size + fixed_row_size(true, true) + key_size + value_size;
}

std::size_t event_table::insert(const change_place& at, const event_record& what) {
    const bool is_put = what.type == event_type::put;
    const std::size_t size = stored_size(what) - place_size;
    row_writer row{rows_.insert_space(table::kv_event, place_key{at}.view(), size)};
    row(static_cast<std::uint8_t>(
        (is_put ? 0 : event_is_deletion) | (what.distant.exists() ? event_has_distant : 0)
    ));
    if (is_put) {
        row(what.create_revision, what.version, what.lease, what.value_hash);
    }
    row(what.previous);
    if (what.distant.exists()) {
        row(what.distant);
    }
    row(what.key);
    row.append_checksum();
    row.append(what.value);
    rows_.expect_insert(table::kv_event, place_key{{at.revision + 1, 0}}.view());
    return place_size + size;
}

std::size_t event_table::erase(const change_place& at) {
    const place_key key{at};
    const std::optional<bytes_view> row =
        rows_.get(table::kv_event, key.view(), rows::value_part::none);
    const std::size_t size = row ? place_size + row->size() : 0;
    rows_.erase(table::kv_event, key.view());
    return size;
}

event_record event_table::read(const change_place& at) const {
    const auto found = rows_.find(table::kv_event, place_key{at}.view());
    if (!found) {
        refuse(at, "the row is missing");
    }
    return decode_event(at, found->value, true, !found->is_buffered);
}

event_record event_table::read_head(const change_place& at) const {
    const auto found =
        rows_.find(table::kv_event, place_key{at}.view(), rows::value_part::first_page);
    if (!found) {
        refuse(at, "the row is missing");
    }
    return decode_event(at, found->value, false, !found->is_buffered);
}

std::optional<event_record> event_table::find_unchecked(const change_place& at) const {
    const std::optional<bytes_view> row = rows_.get(table::kv_event, place_key{at}.view());
    return row ? std::optional{decode_event(at, *row, true, false)} : std::nullopt;
}

rows::key_marks event_table::prefetch(std::span<const change_place> places) const {
    std::array<std::optional<place_key>, rows::prefetch_count_max> made;
    std::array<bytes_view, rows::prefetch_count_max> keys;
    for (std::size_t index = 0; index < places.size(); ++index) {
        if (places[index].exists()) {
            keys.at(index) = made.at(index).emplace(places[index]).view();
        }
    }
    return rows_.prefetch(table::kv_event, {keys.data(), places.size()});
}

bool event_table::begin_fetch(const change_place& at, rows::value_part wanted) const {
    const place_key made{at};
    bytes_view key = made.view();
    return rows_.wants_prefetch(table::kv_event, 1) &&
           rows_.prefetch(table::kv_event, {&key, 1}, wanted).any();
}

std::optional<change_place> event_table::prefetch_heads(const change_place& from) const {
    const place_key first{from};
    const std::optional<bytes_view> last =
        rows_.wants_prefetch(table::kv_event, 1)
            ? rows_.prefetch_scan(table::kv_event, {first.view(), {}, rows::value_part::first_page})
            : std::nullopt;
    if (!last) {
        return std::nullopt;
    }
    return last->empty() ? change_place{} : decode_place(*last);
}

bool event_table::contains(const change_place& at) const {
    return rows_.get(table::kv_event, place_key{at}.view(), rows::value_part::none).has_value();
}

void event_table::for_each(const change_place& from, visitor visit) const {
    for_each(from, part::all, visit);
}

void event_table::for_each_head(const change_place& from, visitor visit) const {
    for_each(from, part::head, visit);
}

void event_table::for_each_size(
    const change_place& from, function_ref<bool(const change_place& at, std::size_t size)> visit
) const {
    const auto visit_row = [&](bytes_view key, bytes_view value) {
        return visit(decode_place(key), key.size() + value.size());
    };
    rows_.scan_from(table::kv_event, {}, place_key{from}.view(), visit_row, rows::value_part::none);
}

void event_table::for_each_key_size(const change_place& from, key_size_visitor visit) const {
    const auto visit_row = [&](bytes_view key, bytes_view value) {
        const change_place at = decode_place(key);
        return visit(at, decode_event(at, value, false, true).key, key.size() + value.size());
    };
    rows_.scan_from(
        table::kv_event, {}, place_key{from}.view(), visit_row, rows::value_part::first_page
    );
}

void event_table::for_each(const change_place& from, part wanted, visitor visit) const {
    rows_.scan_from(
        table::kv_event,
        {},
        place_key{from}.view(),
        [&](bytes_view key, bytes_view value) {
            const change_place at = decode_place(key);
            return visit(at, decode_event(at, value, wanted == part::all, true));
        },
        wanted == part::all ? rows::value_part::whole : rows::value_part::first_page
    );
}

} // namespace conclave::kv
