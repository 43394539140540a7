#include "server/core/etcd/kv/state/versions.hpp"

#include "server/core/etcd/kv/state/steps.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <array>

namespace conclave::kv {

namespace {

key_version make_version(bytes_view key, const change_place& at, const auto& from) {
    key_version made;
    made.found.key = key;
    made.found.create_revision = from.create_revision;
    made.found.mod_revision = at.revision;
    made.found.version = from.version;
    made.found.lease = from.lease;
    made.at = at;
    return made;
}

key_version newest_version(bytes_view key, const key_record& record) {
    key_version newest = make_version(key, record.changes.newest, record);
    if (record.value) {
        newest.found.value = *record.value;
        newest.has_value = true;
    }
    return newest;
}

} // namespace

std::optional<key_version> versions::at_revision(
    bytes_view key, const key_row& row, std::int64_t revision, std::size_t& steps
) const {
    if (row.mod_revision() <= revision) {
        return row.is_deleted() ? std::nullopt : std::optional{newest_version(key, row.record())};
    }
    // Go back to the first change after `revision`. All changes after it exist, because it is not
    // compacted; only the change before them may be gone.
    event_record later = read_head(row.record().changes.newest, steps);
    for (;;) {
        spend(steps, 1);
        if (later.distant.revision > revision) {
            later = read_head(later.distant, steps);
        } else if (later.previous.revision > revision) {
            later = read_head(later.previous, steps);
        } else {
            return before(key, later, steps);
        }
    }
}

std::optional<key_version>
versions::before(bytes_view key, const event_record& later, std::size_t& steps) const {
    if (later.type == event_type::put && later.version == 1) {
        return std::nullopt; // it created the key
    }
    const event_record sought = read_head(later.previous, steps);
    if (sought.type != event_type::put || sought.key != key) {
        throw rows::corrupt_state{
            rows::table::kv_event, key, "the changes of the key do not fit together"};
    }
    return make_version(key, later.previous, sought);
}

event_record versions::read_head(const change_place& at, std::size_t& steps) const {
    pay_for_disk(at, rows::value_part::first_page, steps);
    return events_.read_head(at);
}

void versions::pay_for_disk(const change_place& at, rows::value_part wanted, std::size_t& steps)
    const {
    constexpr std::size_t steps_per_wait = 50;
    spend(steps, events_.begin_fetch(at, wanted) ? steps_per_wait : 0);
}

void versions::read_value(key_version& of, std::size_t& steps) const {
    if (!of.has_value) {
        pay_for_disk(of.at, rows::value_part::whole, steps);
        of.found.value = events_.read(of.at).value;
        of.has_value = true;
    }
}

rows::key_marks versions::prefetch(std::span<const bytes_view> keys, bool with_values) const {
    const rows::key_marks on_disk = keys_.prefetch(keys);
    if (!with_values) {
        return on_disk;
    }
    std::array<change_place, rows::prefetch_count_max> places{};
    for (std::size_t index = 0; index < keys.size(); ++index) {
        // A long key shares its row, which takes long to read.
        const bool is_cheap = !on_disk[index] && keys[index].size() < key_table::long_key_size;
        if (const std::optional<key_row> row = is_cheap ? keys_.find(keys[index]) : std::nullopt) {
            const key_record record = row->record();
            places.at(index) =
                record.value || record.is_deleted ? change_place{} : record.changes.newest;
        }
    }
    return on_disk | events_.prefetch({places.data(), keys.size()});
}

bool versions::walk(
    const key_range& range, key_needs needs, bytes& next, std::size_t& steps, visitor visit
) const {
    if (steps == 0) {
        return false;
    }
    if (range.is_one_key()) {
        if (pause_for(range.first(), needs)) {
            return false;
        }
        spend(steps, 1 + steps_of_shared_row(range.first()));
        if (const std::optional<key_row> row = keys_.find(range.first())) {
            static_cast<void>(visit(range.first(), *row));
        }
        return true;
    }
    if (range.is_empty()) {
        --steps;
        return true;
    }
    const std::size_t row_steps = steps_of_shared_row(next.empty() ? range.first() : next);
    const bool is_complete = may_pause() ? walk_with_pauses(range, needs, next, steps, visit)
                                         : walk_at_once(range, next, steps, visit);
    spend(steps, row_steps);
    return is_complete;
}

bool versions::walk_at_once(const key_range& range, bytes& next, std::size_t& steps, visitor visit)
    const {
    bool is_complete = true;
    const auto pass = [&](bytes_view key) {
        if (!range.contains(key)) {
            return false;
        }
        if (steps == 0) {
            next = key;
            is_complete = false;
            return false;
        }
        --steps;
        return true;
    };
    keys_.for_each(
        next.empty() ? range.first() : next,
        [&](bytes_view key, const key_row& row) { return pass(key) && visit(key, row); },
        pass
    );
    return is_complete;
}

bool versions::walk_with_pauses(
    const key_range& range, key_needs needs, bytes& next, std::size_t& steps, visitor visit
) const {
    const bytes_view from = next.empty() ? range.first() : next;
    const std::optional<bytes_view> last = keys_.prefetch_scan(from, range.end());
    if (last && (last->empty() || *last < from)) {
        return !disk_.pause_if(true) && walk_at_once(range, next, steps, visit);
    }
    bool is_complete = true;
    const auto stop_at = [&](bytes key) {
        next = std::move(key);
        is_complete = false;
        return false;
    };
    const auto take = [&](bytes_view key, const key_row* row) {
        if (!range.contains(key)) {
            return false;
        }
        const key_needs needed = needs;
        if (steps == 0 || disk_.pause_if(row != nullptr && look_ahead().add_changes(*row, needs))) {
            needs = needed;
            return stop_at(bytes{key});
        }
        --steps;
        if (row != nullptr && !visit(key, *row)) {
            return false;
        }
        return !last || key < *last || stop_at(bytes{key} + '\0');
    };
    keys_.for_each(
        from,
        [&](bytes_view key, const key_row& row) { return take(key, &row); },
        [&](bytes_view key) { return take(key, nullptr); }
    );
    if (is_paused()) {
        look_ahead().add_range(range, next, needs);
    }
    return is_complete;
}

} // namespace conclave::kv
