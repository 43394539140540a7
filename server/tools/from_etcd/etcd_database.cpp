#include "server/tools/from_etcd/etcd_database.hpp"

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/disk/archive/etcd_records.hpp"
#include "server/disk/archive/sha256.hpp"
#include "server/tools/from_etcd/stored_fields.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <conclave/identity.hpp>
#include <conclave/text.hpp>

#include <algorithm>
#include <map>

namespace conclave::migration {

namespace {

using archive::stored_lease;
using archive::stored_role;
using archive::stored_user;

/// The key of a row is the revision (8 bytes), '_', the number of the change in it (8 bytes), and
/// 't' for a deletion.
void copy_change(bytes_view place, bytes_view row, std::int64_t compacted, key_copy& to) {
    constexpr std::size_t put_size = 17;
    const bool is_deletion = place.size() == put_size + 1 && place.ends_with('t');
    const auto revision = static_cast<std::int64_t>(big_endian(place));
    if (row.empty() && revision <= compacted) {
        return; // stands for revisions that a restore has skipped
    }
    auto changed = decoded<kv::key_value>(row, "a key");
    if (!is_deletion && (place.size() != put_size || changed.mod_revision != revision)) {
        refuse<damage>("the row of revision {} holds revision {}", revision, changed.mod_revision);
    }
    changed.mod_revision = revision;
    to.add(is_deletion ? kv::event_type::deletion : kv::event_type::put, changed, compacted);
}

/// etcd can store several permissions for one range, and all of them count. A repeated grant would
/// replace the earlier ones, so they are united first.
std::vector<kv::permission> united(const std::vector<kv::permission>& stored) {
    std::vector<kv::permission> all;
    std::map<std::pair<bytes_view, bytes_view>, std::size_t> places;
    for (const kv::permission& each : stored) {
        const auto [place, is_new] = places.try_emplace({each.key, each.range_end}, all.size());
        if (is_new) {
            all.push_back(each);
        } else if (all[place->second].type != each.type) {
            all[place->second].type = kv::permission_type::read_write;
        }
    }
    return all;
}

bool allows(const kv::role_record& role, const kv::permission& wanted) {
    const kv::key_range keys{wanted.key, wanted.range_end};
    const auto covers = [&keys](const kv::range_set& permitted) {
        const std::optional<bytes_view> end = permitted.end_of(keys.first());
        return !keys.contains(keys.first()) || (end && (end->empty() || !keys.contains(*end)));
    };
    return (wanted.type == kv::permission_type::write || covers(role.readable)) &&
           (wanted.type == kv::permission_type::read || covers(role.writable));
}

void copy_role(const stored_role& role, key_copy& to) {
    const std::string subject = "the role " + text::printable(role.name.value);
    to.apply(kv::method::role_add, kv::encode(kv::name_request{role.name}), subject);
    std::vector<kv::permission> known = role.permissions;
    // etcd stores a permission of an unknown type, but it allows nothing.
    std::erase_if(known, [](const kv::permission& each) {
        return each.type < kv::permission_type::read || each.type > kv::permission_type::read_write;
    });
    for (const kv::permission& each : united(known)) {
        const kv::role_grant_request grant{role.name, each};
        to.apply(kv::method::role_grant, kv::encode(grant), subject);
    }
    // All copies would make the same mistake, so comparing their digests cannot find this one.
    const kv::role_record& copied = *to.state().access().find_role(role.name.value);
    for (const kv::permission& each : known) {
        if (!allows(copied, each)) {
            refuse(
                "{} would lose its permission for {}; revoke that in etcd, and grant it again",
                subject,
                text::printable(each.key)
            );
        }
    }
}

void copy_user(const stored_user& user, key_copy& to) {
    const std::string subject = "the user " + text::printable(user.name.value);
    const bytes hash = base64(user.password_hash);
    kv::user_add_request added;
    added.name = user.name;
    added.options = user.options;
    added.hashed_password = {hash};
    to.apply(kv::method::user_add, kv::encode(added), subject);
    for (const kv::text_view& each : user.roles) {
        const kv::user_grant_request grant{user.name, each};
        to.apply(kv::method::user_grant, kv::encode(grant), subject);
    }
}

} // namespace

etcd_database::etcd_database(bytes_view file) : file_(file) {
    if (file_.has_torn_commit() && archive::has_checksum(file)) {
        refuse<damage>("a meta page has a wrong checksum"); // no crash tears a snapshot
    }
    if (file.size() % archive::snapshot_block_size != 0 && !archive::has_valid_checksum(file)) {
        refuse<damage>("its SHA-256 checksum does not match");
    }
    if (!file_.has_bucket("key") || !file_.has_bucket("meta")) {
        refuse<damage>("it is a database of bbolt without the buckets of etcd");
    }
}

void etcd_database::copy_keys(key_copy& to) const {
    // A compaction counts as soon as it is scheduled: some of its rows may be gone.
    const auto compacted = static_cast<std::int64_t>(
        std::max(number("meta", "scheduledCompactRev"), number("meta", "finishedCompactRev"))
    );
    maintenance::progress& shown = maintenance::progress::current();
    shown.begin("copying keys");
    file_.for_each("key", [&](bytes_view place, bytes_view row) {
        copy_change(place, row, compacted, to);
        shown.advance(static_cast<std::int64_t>(row.size()));
    });
    to.compact(compacted);
}

void etcd_database::copy_users(key_copy& to) const {
    file_.for_each("authRoles", [&](bytes_view /*name*/, bytes_view row) {
        copy_role(decoded<stored_role>(row, "a role"), to);
    });
    file_.for_each("authUsers", [&](bytes_view /*name*/, bytes_view row) {
        copy_user(decoded<stored_user>(row, "a user"), to);
    });
    if (has_authentication()) {
        to.apply(kv::method::auth_enable, {}, "the authentication");
    }
    to.raise_access_revision(auth_revision());
}

void etcd_database::copy_all(key_copy& to) const {
    copy_keys(to);
    to.add_leases(leases());
    copy_users(to);
    for (const kv::alarm_member& each : alarms()) {
        const kv::alarm_request raised{kv::alarm_action::activate, each.member_id, each.alarm};
        to.apply(kv::method::set_alarm, kv::encode(raised), "an alarm");
    }
}

std::int64_t etcd_database::newest_revision() const {
    std::uint64_t newest = std::max<std::uint64_t>(1, number("meta", "finishedCompactRev"));
    file_.for_each("key", [&](bytes_view place, bytes_view row) {
        newest = row.empty() ? newest : std::max(newest, big_endian(place));
    });
    return static_cast<std::int64_t>(newest);
}

lease_times etcd_database::leases() const {
    lease_times all;
    file_.for_each("lease", [&](bytes_view /*id*/, bytes_view row) {
        const auto lease = decoded<stored_lease>(row, "a lease");
        all.emplace(lease.id, lease.ttl);
    });
    return all;
}

std::vector<kv::alarm_member> etcd_database::alarms() const {
    std::vector<kv::alarm_member> all;
    file_.for_each("alarm", [&](bytes_view alarm, bytes_view /*nothing*/) {
        all.push_back(decoded<kv::alarm_member>(alarm, "an alarm"));
    });
    return all;
}

bool etcd_database::has_member(std::uint64_t id) const {
    const bytes key = fmt::format("{:x}", id);
    return file_.find("members", key) || file_.find("members_removed", key);
}

std::uint64_t etcd_database::number(bytes_view bucket, bytes_view key) const {
    const std::optional<bytes_view> row = file_.find(bucket, key);
    return row ? big_endian(*row) : 0;
}

} // namespace conclave::migration
