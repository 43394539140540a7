#include "server/core/etcd/kv/state/changes.hpp"

namespace conclave::kv {

namespace {

/// A small value is also in the row of its key, which halves the time of a read. With more keys,
/// their rows outgrow the caches, and a checkpoint would take up to three times as long.
constexpr std::size_t copied_value_size_max = 128;
constexpr std::int64_t copying_key_count_max = 50'000;

constexpr std::uint32_t prev_kv_field = 2;

std::int64_t size_of(bytes_view key, const key_record& record) {
    return static_cast<std::int64_t>(key.size() + record.value_size);
}

/// `before`: null if the key does not exist. A compaction may have removed changes between them.
bool can_follow(const change& next, const key_record* before, bool is_compacted) {
    const key_value& now = next.now;
    if (next.type != event_type::put) {
        return before != nullptr || is_compacted;
    }
    if (now.version == 1) {
        return before == nullptr && now.create_revision == next.at.revision;
    }
    if (is_compacted) {
        constexpr std::int64_t version_max = std::int64_t{1} << 62U; // leaves room to count on
        return now.version > 1 && now.version < version_max &&
               now.create_revision <= next.at.revision;
    }
    return before != nullptr && now.version == before->version + 1 &&
           now.create_revision == before->create_revision;
}

} // namespace

// ---- checks before a Put ----

error changes::check_lease(const put_request& what) const {
    return what.lease == 0 || leases_.find(lease_id{what.lease}) ? error::none
                                                                 : error::lease_not_found;
}

error changes::check_key(const put_request& what) const {
    if (what.key.empty()) {
        return error::empty_key;
    }
    if (what.ignore_value || what.ignore_lease) {
        const std::optional<key_row> row = keys_.find(what.key);
        if (!row || row->is_deleted()) {
            return error::key_not_found;
        }
    }
    return keys_.has_room(what.key, finished_.compacted) ? error::none : error::request_too_large;
}

// ---- changes ----

void changes::put(const put_request& what, bytes* answer) {
    std::optional<key_record> before;
    if (const std::optional<key_row> row = keys_.find(what.key)) {
        before = row->record();
    }
    key_value now{what.key, finished_.revision + 1, 0, 1, what.value, what.lease};
    if (before && !before->is_deleted) {
        now.create_revision = before->create_revision;
        now.version = before->version + 1;
        const bool wants_previous = what.prev_kv && answer != nullptr;
        if (wants_previous || what.ignore_value) {
            const bytes_view old_value = events_.read(before->changes.newest).value;
            if (wants_previous) {
                const key_value previous{
                    what.key,
                    before->create_revision,
                    before->mod_revision(),
                    before->version,
                    old_value,
                    before->lease};
                append_field(*answer, prev_kv_field, previous);
            }
            now.value = what.ignore_value ? old_value : what.value;
        }
        now.lease = what.ignore_lease ? before->lease : what.lease;
    }
    write(now, before);
}

void changes::write(const key_value& changed, const std::optional<key_record>& before) {
    const bytes_view key = changed.key;
    const bytes_view value = changed.value;
    const bool exists = before && !before->is_deleted;
    const change_place at = next_place();
    key_record now;
    now.create_revision = changed.create_revision;
    now.version = changed.version;
    now.lease = changed.lease;
    now.value_size = static_cast<std::uint32_t>(value.size());
    now.value_hash = hash_value(value);
    now.changes = before ? before->changes : change_chain{};
    const change_chain::links links = now.changes.append(at);
    const std::size_t stored_size = events_.insert(
        at,
        {event_type::put,
         now.create_revision,
         now.version,
         now.lease,
         now.value_hash,
         links.previous,
         links.distant,
         key,
         value}
    );
    usage_.add(stored_size);
    if (value.size() <= copied_value_size_max && next_.key_count <= copying_key_count_max) {
        now.value = value;
    }
    if (before) {
        keys_.update(key, now);
    } else {
        keys_.insert(key, now);
    }
    move_lease(key, lease_id{exists ? before->lease : 0}, lease_id{now.lease});

    const key_digest digest{key};
    if (exists) {
        next_.contents -= digest.of(*before);
        next_.live_size -= size_of(key, *before);
    } else {
        ++next_.key_count;
    }
    next_.contents += digest.of(now);
    next_.live_size += size_of(key, now);
}

void changes::write_deletion(bytes_view key, const std::optional<key_record>& before) {
    const change_place at = next_place();
    key_record now;
    now.is_deleted = true;
    now.changes = before ? before->changes : change_chain{};
    const change_chain::links links = now.changes.append(at);
    event_record deletion;
    deletion.type = event_type::deletion;
    deletion.previous = links.previous;
    deletion.distant = links.distant;
    deletion.key = key;
    usage_.add(events_.insert(at, deletion));
    if (before) {
        keys_.update(key, now);
    } else {
        keys_.insert(key, now);
    }
}

void changes::remove(bytes_view key, const key_record& before) {
    next_.contents -= key_digest{key}.of(before);
    next_.live_size -= size_of(key, before);
    --next_.key_count;
    write_deletion(key, before);
    move_lease(key, lease_id{before.lease}, {});
}

error changes::adopt(const change& what, bool is_compacted) {
    const bytes_view key = what.now.key;
    if (key.empty() ||
        !keys_.has_room(key, finished_.compacted, key_table::imported_row_size_max)) {
        return key.empty() ? error::empty_key : error::request_too_large;
    }
    const std::optional<key_row> row = keys_.find(key);
    const std::optional<key_record> before = row ? std::optional{row->record()} : std::nullopt;
    const bool exists = before && !before->is_deleted;
    if (!can_follow(what, exists ? &*before : nullptr, is_compacted)) {
        return error::corrupt;
    }
    finished_.revision = what.at.revision - 1;
    change_count_ = what.at.sub;
    if (what.type == event_type::put) {
        write(what.now, before);
    } else if (exists) {
        remove(key, *before);
    } else {
        write_deletion(key, before);
    }
    finish();
    return error::none;
}

void changes::move_lease(bytes_view key, lease_id from, lease_id to) {
    if (from == to) {
        return;
    }
    if (from != lease_id{}) {
        leases_.detach(from, key);
    }
    if (to != lease_id{}) {
        leases_.attach(to, key);
    }
}

error changes::compact(std::int64_t revision) {
    if (revision <= finished_.compacted) {
        return error::compacted;
    }
    if (revision > finished_.revision) {
        return error::future_revision;
    }
    next_.compacted = revision;
    return error::none;
}

void changes::skip_revisions(std::int64_t count) {
    finished_.revision += count;
    finished_.compacted = finished_.revision;
    next_ = finished_;
}

error changes::grant(const granted_lease& lease) {
    if (lease.id == lease_id{}) {
        return error::lease_not_found;
    }
    if (leases_.find(lease.id)) {
        return error::lease_exists;
    }
    leases_.insert(lease);
    next_.contents += digest_of(lease);
    return error::none;
}

void changes::revoke(const granted_lease& lease) {
    leases_.erase(lease.id);
    next_.contents -= digest_of(lease);
}

void changes::replace_member(bytes_view before, bytes_view now) {
    if (!before.empty()) {
        next_.contents -= digest_of_member(before);
    }
    next_.contents += digest_of_member(now);
}

void changes::finish() {
    next_.revision = revision();
    finished_ = next_;
    change_count_ = 0;
}

} // namespace conclave::kv
