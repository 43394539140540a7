#include "server/disk/archive/etcd_snapshot.hpp"

#include "server/core/etcd/kv/state/order_queue.hpp"
#include "server/disk/archive/etcd_records.hpp"

#include <conclave/jute.hpp>

#include <set>

namespace conclave::archive {

namespace {

bytes big_endian_bytes(std::uint64_t number) {
    bytes encoded;
    jute::writer{encoded}(number);
    return encoded;
}

bytes revision_key(const kv::change_place& at, kv::event_type type = kv::event_type::put) {
    bytes key;
    jute::writer{key}(at.revision, std::uint8_t{'_'}, std::int64_t{at.sub});
    return type == kv::event_type::deletion ? key + 't' : key;
}

stored_role as_stored(bytes_view name, const kv::role_record& role) {
    stored_role stored{{name}, {}};
    for (const kv::permission_record& each : role.permissions) {
        stored.permissions.push_back({kv::permission_type{each.type}, each.key, each.range_end});
    }
    return stored;
}

stored_user as_stored(bytes_view name, const kv::user_record& user) {
    stored_user stored{{name}, user.password_hash, {}, kv::user_options{!user.has_password}};
    for (const bytes& each : user.roles) {
        stored.roles.push_back({each});
    }
    return stored;
}

std::optional<zxid> first_unfinished_in(rows::write_buffer& rows) {
    const kv::order_queue orders{rows};
    return orders.empty() ? std::nullopt : std::optional{orders.front().at};
}

} // namespace

etcd_snapshot_writer::etcd_snapshot_writer(rows::table_reader& from, tenant_id tenant)
    : whole_(from)
    , of_tenant_(whole_, tenant)
    , rows_(tenant == tenant_id{} ? whole_ : of_tenant_)
    , state_(rows_)
    , first_unfinished_(first_unfinished_in(rows_))
    , pass_(std::in_place, written_) {
    static_assert(
        std::ranges::count(rows::table_list, rows::table_owner::etcd, &rows::table_facts::owner) ==
            6,
        "write the new table of etcd clients into the snapshot"
    );
}

void etcd_snapshot_writer::write(bytes& out, std::size_t size) {
    while (pass_->next != part::end && written_.size() < size) {
        write_part(size);
    }
    if (file_size_) {
        out += written_;
    }
    written_.clear();
    if (!file_size_ && pass_->next == part::end) {
        file_size_ = pass_->pages.page_count() * bolt_writer::page_size;
        out += bolt_writer::beginning(pass_->pages.page_count());
        pass_.emplace(written_);
    }
}

/// A restore fills the buckets of the cluster and its members.
void etcd_snapshot_writer::write_part(std::size_t size) {
    switch (pass_->next) {
    case part::before_keys:
        write_alarms();
        write_access();
        pass_->pages.end_bucket("cluster");
        pass_->next = part::keys;
        return;
    case part::keys:
        return write_keys(size);
    case part::leases:
        return write_leases(size);
    case part::after_leases:
        pass_->pages.end_bucket("members");
        pass_->pages.end_bucket("members_removed");
        write_meta();
        pass_->pages.finish();
        pass_->next = part::end;
        return;
    case part::end:
        return;
    }
}

void etcd_snapshot_writer::write_alarms() {
    std::set<bytes> sorted;
    for (const kv::alarm_member& each : state_.alarms()) {
        sorted.insert(kv::encode(each));
    }
    for (const bytes& each : sorted) {
        pass_->pages.add(each, {});
    }
    pass_->pages.end_bucket("alarm");
}

void etcd_snapshot_writer::write_access() {
    bolt_writer& pages = pass_->pages;
    const kv::access_table& access = state_.access();
    pages.add("authEnabled", bytes(1, access.is_enabled() ? '\1' : '\0'));
    pages.add("authRevision", big_endian_bytes(access.revision()));
    pages.end_bucket("auth");
    for (const auto& [name, role] : access.roles()) {
        pages.add(name, kv::encode(as_stored(name, role)));
    }
    pages.end_bucket("authRoles");
    for (const auto& [name, user] : access.users()) {
        pages.add(name, kv::encode(as_stored(name, user)));
    }
    pages.end_bucket("authUsers");
}

void etcd_snapshot_writer::write_keys(std::size_t size) {
    kv::change_place& last = pass_->last_change;
    state_.for_each_change({last.revision, last.sub + 1}, [&](const kv::change& each) {
        const bool is_put = each.type == kv::event_type::put;
        pass_->pages.add(
            revision_key(each.at, each.type),
            kv::encode(is_put ? each.now : kv::key_value{.key = each.now.key})
        );
        last = each.at;
        return written_.size() < size;
    });
    if (written_.size() >= size) {
        return;
    }
    // etcdutl takes the revision from the last row, and raises it from there. If a restore has
    // skipped revisions, the deletion of a key that no client can name stands for the newest one.
    if (state_.revision() > std::max<std::int64_t>(last.revision, 1)) {
        pass_->pages.add(revision_key({state_.revision(), 0}, kv::event_type::deletion), {});
    }
    pass_->pages.end_bucket("key");
    pass_->next = part::leases;
}

void etcd_snapshot_writer::write_leases(std::size_t size) {
    const kv::lease_table leases{rows_};
    while (written_.size() < size) {
        const std::optional<kv::lease_id> id = leases.next_after(pass_->last_lease);
        if (!id) {
            pass_->pages.end_bucket("lease");
            pass_->next = part::after_leases;
            return;
        }
        pass_->pages.add(
            big_endian_bytes(static_cast<std::uint64_t>(id->value)),
            kv::encode(stored_lease{id->value, leases.find(*id).value().ttl})
        );
        pass_->last_lease = *id;
    }
}

/// etcd continues a compaction that is scheduled and not finished. Both servers remove the rows of
/// a key from the oldest on, so etcd finds what its own interrupted compaction would leave.
void etcd_snapshot_writer::write_meta() {
    bolt_writer& pages = pass_->pages;
    if (state_.compacted() > 0) {
        const bytes compacted = revision_key({state_.compacted(), 0});
        if (!state_.has_to_sweep()) {
            pages.add("finishedCompactRev", compacted);
        }
        pages.add("scheduledCompactRev", compacted);
    }
    pages.add("storageVersion", etcd_storage_version);
    pages.end_bucket("meta");
}

} // namespace conclave::archive
