/// Reads the buckets of etcd 3.4 to 3.7, in a snapshot or in the file `member/snap/db`.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/tools/from_etcd/bolt_file.hpp"
#include "server/tools/from_etcd/key_copy.hpp"

#include <cstdint>
#include <vector>

namespace conclave::migration {

/// A view of the file. Every function may throw `damage`.
class etcd_database {
public:
    /// Verifies the checksum at the end, if the file has one.
    explicit etcd_database(bytes_view file);

    /// Copies all revisions that can be read. Precondition: the copy is empty.
    void copy_keys(key_copy& to) const;

    /// Copies users with the hashes of their passwords, roles, their revision, and whether they are
    /// in force.
    void copy_users(key_copy& to) const;

    /// Copies keys, leases and users, and also the alarms, which an import leaves out.
    /// Precondition: the copy is empty.
    void copy_all(key_copy& to) const;

    /// Reads all rows. The revisions that a restore has skipped do not count.
    [[nodiscard]] std::int64_t newest_revision() const;

    [[nodiscard]] lease_times leases() const;
    [[nodiscard]] std::vector<kv::alarm_member> alarms() const;

    /// True if a change that the database contains has added that member, also if it is removed.
    [[nodiscard]] bool has_member(std::uint64_t id) const;

    /// Upstream etcd stores the version of its cluster before it serves, and Conclave never does.
    [[nodiscard]] bool is_snapshot_of_conclave() const {
        return !file_.find("cluster", "clusterVersion") && file_.find("meta", "storageVersion");
    }

    [[nodiscard]] bool has_torn_commit() const { return file_.has_torn_commit(); }

    /// The last entry of the write-ahead log that the database contains.
    [[nodiscard]] std::uint64_t applied_index() const { return number("meta", "consistent_index"); }

    [[nodiscard]] bool has_authentication() const {
        return file_.find("auth", "authEnabled") == "\x01";
    }

    /// Counts the changes of users and roles.
    [[nodiscard]] std::uint64_t auth_revision() const { return number("auth", "authRevision"); }

private:
    /// 0 if the row does not exist.
    [[nodiscard]] std::uint64_t number(bytes_view bucket, bytes_view key) const;

    bolt_file file_;
};

} // namespace conclave::migration
