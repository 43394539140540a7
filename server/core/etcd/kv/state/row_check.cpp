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
    rows::write_buffer& rows, const totals& expected, function_ref<void()> after_row
)
    : versions_(rows), leases_(rows), members_(rows), expected_(expected), after_row_(after_row) {
    found_.revision = expected.revision;
    found_.compacted = expected.compacted;
    found_.contents = access_table{rows}.digest();
    found_.contents += alarm_table{rows}.digest();
}

row_facts row_check::run() {
    check_keys();
    check_changes();
    check_leases();
    check_members();
    compare();
    return {
        found_.revision,
        std::max<std::int64_t>(found_.compacted, 0),
        found_.key_count,
        found_.live_size,
        change_count_,
        lease_count_,
        found_.digest()};
}

void row_check::check_keys() {
    versions_.keys().for_each({}, [this](bytes_view key, const key_row& row) {
        check_newest(key, row.record());
        count_key(key, row);
        after_row_();
        return true;
    });
}

/// Compares the row of a key with its newest change.
void row_check::check_newest(bytes_view key, const key_record& record) {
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
    if (record.lease != 0) {
        ++attached_key_count_;
        if (!leases_.find(lease_id{record.lease})) {
            refuse_row(table::kv_key, key, "the lease of the key does not exist");
        }
    }
}

/// Adds the key as it is at the newest finished revision.
void row_check::count_key(bytes_view key, const key_row& row) {
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    const auto found = versions_.at_revision(key, row, expected_.revision, steps);
    if (!found) {
        return;
    }
    const event_record change = versions_.events().read(found->at);
    key_record record;
    record.create_revision = change.create_revision;
    record.version = change.version;
    record.lease = change.lease;
    record.value_hash = change.value_hash;
    record.changes.newest = found->at;
    found_.contents += key_digest{key}.of(record);
    found_.live_size += static_cast<std::int64_t>(key.size() + change.value.size());
    ++found_.key_count;
}

void row_check::check_changes() {
    const event_table& events = versions_.events();
    events.for_each({}, [&](const change_place& at, const event_record& change) {
        const std::optional<key_row> row = versions_.keys().find(change.key);
        if (!row || row->record().changes.newest < at) {
            refuse_row(table::kv_event, change.key, "the key of a change has no row that fits");
        }
        const bool follows_put = change.type == event_type::deletion || change.version > 1;
        const bool must_have_previous = follows_put && at.revision > expected_.compacted;
        if (must_have_previous && !events.contains(change.previous)) {
            refuse_row(table::kv_event, change.key, "an earlier change of the key is missing");
        }
        ++change_count_;
        after_row_();
        return true;
    });
}

void row_check::check_leases() {
    std::int64_t key_count = 0;
    leases_.for_each([&](const granted_lease& lease) {
        ++lease_count_;
        found_.contents += digest_of(lease);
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

} // namespace conclave::kv
