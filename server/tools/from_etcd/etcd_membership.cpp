#include "server/tools/from_etcd/etcd_membership.hpp"

#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/member_directory.hpp"

namespace conclave::migration {

/// The members come from the newest snapshot of Raft and the log after it. The database would not
/// do: a restore by etcd 3.4 leaves the members of the old cluster there, and adds no new one.
etcd_membership read_etcd_membership(const etcd_files& from) {
    if (from.log.empty()) {
        refuse(
            "cannot read the members of etcd from {}: name the data directory of a member",
            from.database.string()
        );
    }
    const mapped_file file{from.database};
    return reading(from.database, [&] {
        const etcd_database database{file.content()};
        const etcd_log log = read_log(from.log, database.applied_index());
        member_history history;
        if (const auto snapshot = newest_raft_snapshot(from.database)) {
            reading(*snapshot, [&] { history.load(mapped_file{*snapshot}.content()); });
        }
        reading(from.log, [&] {
            if (log.snapshot_index() > history.index()) {
                refuse<damage>("the .snap file of entry {} is missing", log.snapshot_index());
            }
            for (const auto& [index, entry] : log.member_entries()) {
                // The limit of learners is a flag of etcd, so only the database shows its effect.
                history.apply(index, entry, [&, at = index](std::uint64_t learner) {
                    return at > database.applied_index() || database.has_member(learner);
                });
            }
        });
        return etcd_membership{
            log.owner().cluster_id,
            log.owner().member_id,
            history.members(),
            log.is_fresh_from_restore() && database.applied_index() <= log.snapshot_index()};
    });
}

} // namespace conclave::migration
