#include "server/core/etcd/kv/state/inspection.hpp"

#include "server/core/etcd/kv/state/state_content.hpp"

#include <algorithm>

namespace conclave::kv {

void inspection::for_each_key(bytes_view from, key_visitor visit) const {
    const versions& stored = state_.content_->keys();
    stored.keys().for_each(
        from,
        [&](bytes_view key, const key_row& row) {
            std::size_t steps =
                0; // only an unfinished order is newer, so there is nothing to count
            const auto version = stored.at_revision(key, row, state_.revision(), steps);
            return visit(key, version ? std::optional{version->found} : std::nullopt);
        },
        [&](bytes_view erased) { return visit(erased, std::nullopt); }
    );
}

void inspection::for_each_size(bytes_view from, size_visitor visit) const {
    state_.content_->keys().keys().for_each(
        from,
        [&](bytes_view key, const key_row& row) {
            return row.is_deleted() ? visit(key, std::nullopt)
                                    : visit(key, row.record().value_size);
        },
        [&](bytes_view erased) { return visit(erased, std::nullopt); }
    );
}

void inspection::for_each_change_size(const change_place& from, event_table::key_size_visitor visit)
    const {
    state_.content_->keys().events().for_each_key_size(from, visit);
}

bool inspection::is_live(const change_place& at, bytes_view key) const {
    const std::optional<key_row> row = state_.content_->keys().keys().find(key);
    return row && !row->is_deleted() && row->record().changes.newest == at;
}

std::optional<key_value> inspection::change_before(bytes_view key, std::int64_t revision) const {
    const versions& stored = state_.content_->keys();
    const std::int64_t last = std::min(revision - 1, state_.revision());
    const std::optional<key_row> row = stored.keys().find(key);
    if (!row || last < state_.compacted()) {
        return std::nullopt;
    }
    // All changes after the compaction exist. Of the earlier ones only a last put is kept.
    change_place at = row->record().changes.newest;
    while (at.revision > last) {
        const event_record later = stored.events().read_head(at);
        at = later.distant.revision > last ? later.distant : later.previous;
    }
    if (!at.exists() || !stored.events().contains(at)) {
        return std::nullopt;
    }
    const event_record found = stored.events().read(at);
    if (found.type == event_type::deletion && at.revision < state_.compacted()) {
        return std::nullopt;
    }
    return key_value{
        found.key, found.create_revision, at.revision, found.version, found.value, found.lease};
}

std::optional<key_value> inspection::find(bytes_view key) const {
    const auto last = change_before(key, state_.revision() + 1);
    return last && last->version != 0 ? last : std::nullopt;
}

const lease_table& inspection::leases() const {
    return state_.content_->leases();
}

} // namespace conclave::kv
