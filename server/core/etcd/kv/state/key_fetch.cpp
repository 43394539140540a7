#include "server/core/etcd/kv/state/key_fetch.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

namespace conclave::kv {

bool key_fetch::add(bytes_view key, key_needs needs) {
    key_count_ += 1 + steps_of_shared_row(key);
    if (keys_.prefetch({&key, 1}).any()) {
        return true;
    }
    const bool needs_changes = needs.value_count != 0 || needs.revision != key_needs::newest;
    const std::optional<key_row> row = needs_changes ? keys_.find(key) : std::nullopt;
    return row && add_changes(*row, needs);
}

void key_fetch::add_range(const key_range& range, bytes_view from, key_needs needs) {
    const std::optional<bytes_view> last = keys_.prefetch_scan(from, range.end());
    if (last && last->empty()) {
        return;
    }
    const auto pass = [&](bytes_view key) {
        ++key_count_;
        return range.contains(key) && !is_full() && (!last || key < *last);
    };
    const auto visit = [&](bytes_view key, const key_row& row) {
        if (range.contains(key)) {
            add_changes(row, needs);
        }
        return pass(key);
    };
    keys_.for_each(from, visit, pass);
}

/// Takes the way of `versions::at_revision`.
bool key_fetch::add_changes(const key_row& of, key_needs& needs) {
    const bool is_newest = of.mod_revision() <= needs.revision;
    if (is_newest && (needs.value_count == 0 || of.is_deleted())) {
        return false;
    }
    const key_record record = of.record();
    change_place at = record.changes.newest;
    while (at.revision > needs.revision) {
        ++key_count_;
        if (events_.begin_fetch(at, rows::value_part::first_page)) {
            return true;
        }
        const event_record later = events_.read_head(at);
        at = later.distant.revision > needs.revision ? later.distant : later.previous;
        if (at.revision <= needs.revision && later.type == event_type::put && later.version == 1) {
            return false;
        }
    }
    if (needs.value_count == 0) {
        return events_.begin_fetch(at, rows::value_part::first_page);
    }
    --needs.value_count;
    size_ += record.value_size;
    return !(is_newest && record.value && needs.takes_copy) &&
           events_.begin_fetch(at, rows::value_part::whole);
}

} // namespace conclave::kv
