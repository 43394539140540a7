#include "server/core/etcd/kv/state/row_check.hpp"

#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/etcd/kv/state/alarm_table.hpp"
#include "server/core/rows/corrupt_state.hpp"

#include <algorithm>
#include <limits>
#include <string>

namespace conclave::kv {

namespace {

using rows::table;

[[noreturn]] void refuse_row(table in, bytes_view subject, bytes_view problem) {
    throw rows::corrupt_state{in, subject, problem};
}

} // namespace

row_check::row_check(
    rows::write_buffer& rows,
    const totals& expected,
    std::int64_t swept,
    function_ref<void()> after_row
)
    : versions_(rows)
    , leases_(rows)
    , members_(rows)
    , expected_(expected)
    , after_row_(after_row)
    , links_(versions_.events(), expected.compacted, swept, after_row) {
    found_.revision = expected.revision;
    found_.compacted = expected.compacted;
    found_.contents = access_table{rows}.digest();
    found_.contents += alarm_table{rows}.digest();
}

row_facts row_check::run() {
    check_changes(); // first, because `count_key` would not leave a cycle of changes
    check_keys();
    check_leases();
    const bool must_search = !links_.finish();
    if (must_search) {
        search_links();
    }
    check_members();
    compare();
    return {
        found_.revision,
        std::max<std::int64_t>(found_.compacted, 0),
        found_.key_count,
        found_.live_size,
        change_count_,
        lease_count_,
        found_.digest(),
        stored_size_,
        must_search};
}

void row_check::check_keys() {
    versions_.keys().for_each({}, [this](bytes_view key, const key_row& row) {
        links_.add_key(key, row.record());
        count_key(key, row);
        after_row_();
        return true;
    });
}

/// Adds the key as it is at the newest finished revision.
void row_check::count_key(bytes_view key, const key_row& row) {
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    const auto found = versions_.at_revision(key, row, expected_.revision, steps);
    if (!found) {
        return;
    }
    key_record record = row.record();
    if (found->at != record.changes.newest) {
        const event_record change = versions_.events().read(found->at);
        record.create_revision = change.create_revision;
        record.version = change.version;
        record.lease = change.lease;
        record.value_hash = change.value_hash;
        record.value_size = static_cast<std::uint32_t>(change.value.size());
        record.changes.newest = found->at;
    }
    found_.contents += key_digest{key}.of(record);
    found_.live_size += static_cast<std::int64_t>(key.size() + record.value_size);
    ++found_.key_count;
}

void row_check::check_changes() {
    const event_table& events = versions_.events();
    events.for_each({}, [&](const change_place& at, const event_record& change) {
        if (change.previous >= at || change.distant >= at) {
            refuse_row(table::kv_event, change.key, "the changes of the key are out of order");
        }
        links_.add_change(at, change);
        stored_size_ += static_cast<std::int64_t>(stored_size(change));
        ++change_count_;
        after_row_();
        return true;
    });
}

void row_check::check_leases() {
    leases_.for_each([&](const granted_lease& lease) {
        ++lease_count_;
        found_.contents += digest_of(lease);
        after_row_();
        leases_.for_each_key(lease.id, {}, [&](bytes_view key) {
            links_.add_attachment(lease.id, key);
            after_row_();
            return true;
        });
    });
}

void row_check::check_members() {
    members_.for_each([&](bytes_view encoded) { found_.contents += digest_of_member(encoded); });
}

void row_check::compare() const {
    if (found_ != expected_) {
        refuse_row(
            table::kv_meta, "state", "the stored totals differ from those of the other rows"
        );
    }
}

void row_check::search_links() {
    versions_.keys().for_each({}, [this](bytes_view key, const key_row& row) {
        const key_record record = row.record();
        follow_key(key, record);
        attached_key_count_ += record.lease != 0 ? 1 : 0;
        after_row_();
        return true;
    });
    versions_.events().for_each_head(
        {},
        [this](const change_place& at, const event_record& change) {
            follow_change(at, change);
            after_row_();
            return true;
        }
    );
    follow_attachments();
}

void row_check::follow_key(bytes_view key, const key_record& record) const {
    const event_record change = versions_.events().read(record.changes.newest);
    const bool is_equal =
        change.key == key && (change.type == event_type::deletion) == record.is_deleted &&
        change.create_revision == record.create_revision && change.version == record.version &&
        change.lease == record.lease && change.value_hash == record.value_hash &&
        change.value.size() == record.value_size &&
        record.value.value_or(change.value) == change.value;
    if (!is_equal) {
        refuse_row(table::kv_key, key, "the row differs from the newest change of the key");
    }
    if (record.lease != 0 && !leases_.find(lease_id{record.lease})) {
        refuse_row(table::kv_key, key, "the lease of the key does not exist");
    }
}

void row_check::follow_change(const change_place& at, const event_record& change) const {
    const std::optional<key_row> row = versions_.keys().find(change.key);
    if (!row || row->record().changes.newest < at) {
        refuse_row(table::kv_event, change.key, "the key of a change has no row that fits");
    }
    const std::optional<event_record> previous = versions_.events().find_unchecked(change.previous);
    if (needs_previous(at, change, expected_.compacted) &&
        (!previous || previous->key != change.key)) {
        refuse_row(table::kv_event, change.key, "an earlier change of the key is missing");
    }
}

void row_check::follow_attachments() const {
    std::int64_t key_count = 0;
    leases_.for_each([&](const granted_lease& lease) {
        leases_.for_each_key(lease.id, {}, [&](bytes_view key) {
            const std::optional<key_row> row = versions_.keys().find(key);
            if (!row || row->record().lease != lease.id.value) {
                refuse_row(table::kv_attached, key, "the key is not attached to that lease");
            }
            ++key_count;
            after_row_();
            return true;
        });
    });
    if (key_count != attached_key_count_) {
        refuse_row(
            table::kv_attached,
            std::to_string(key_count) + " keys",
            "the number of rows differs from the number of keys with a lease"
        );
    }
}

} // namespace conclave::kv
