#include "server/tools/from_etcd/etcd_import.hpp"

#include "server/disk/archive/sha256.hpp"
#include "server/tools/from_etcd/etcd_database.hpp"
#include "server/tools/from_etcd/first_epoch.hpp"
#include "server/tools/from_etcd/log_replay.hpp"
#include "server/tools/from_etcd/mapped_file.hpp"
#include "server/tools/from_etcd/member_directory.hpp"
#include "server/tools/from_etcd/new_directory.hpp"
#include "server/tools/from_etcd/v2_keys.hpp"
#include "server/tools/from_zookeeper/import/zookeeper_files.hpp"

#include <conclave/text.hpp>

namespace conclave::migration {

namespace {

namespace fs = std::filesystem;

/// @param logged_key  see `etcd_log::v2_key`
void note_v2_keys(const etcd_files& from, const bytes& logged_key, key_copy& to) {
    const std::optional<fs::path> snapshot = newest_raft_snapshot(from.database);
    const bytes key = logged_key.empty() && snapshot
                          ? v2_key_in_snapshot(mapped_file{*snapshot}.content())
                          : logged_key;
    if (!key.empty()) {
        to.note(fmt::format(
            "clients have written keys through the v2 API, such as {}. Those keys were not "
            "imported, and Conclave does not serve that API: move such clients to v3 first",
            text::printable(key)
        ));
    } else if (from.log.empty() && to.state().key_count() == 0) {
        to.note(std::string{no_v3_keys_note});
    }
}

} // namespace

bool is_etcd_database(const fs::path& file) {
    return bolt_file::has_signature(beginning_of(file));
}

std::optional<etcd_files> find_etcd_files(const fs::path& given) {
    std::error_code failed;
    for (const fs::path& member : {given / "member", given}) {
        if (fs::exists(member / "snap" / "db", failed)) {
            return etcd_files{member / "snap" / "db", member / "wal"};
        }
    }
    // By its name, a snapshot is recognized even if its beginning is damaged.
    const bool is_named_so = given.extension() == ".db" && !fs::is_directory(given, failed) &&
                             !maintenance::is_zookeeper_snapshot(given.string());
    if (is_named_so || is_etcd_database(given)) {
        return etcd_files{given, {}};
    }
    return std::nullopt;
}

std::string import_etcd(const etcd_files& from, const maintenance::data_place& into) {
    if (fs::is_directory(from.database)) {
        refuse(
            "Conclave has served the data in {0}, so etcd's files lack writes. Import a file of "
            "\"etcdctl snapshot save\"; or name {0}/before-conclave for the day of the move",
            from.database.parent_path().parent_path().string()
        );
    }
    const mapped_file file{from.database};
    return reading(from.database, [&] {
        const etcd_database database{file.content()};
        new_directory directory{into};
        key_copy& copy = directory.keys();
        database.copy_keys(copy);
        copy.add_leases(database.leases());
        database.copy_users(copy);
        if (database.has_torn_commit()) {
            copy.note("one of the two meta pages of the database is damaged, as after a power "
                      "failure. Like etcd, the import has used the other one");
        }
        bytes logged_v2_key;
        epoch used = epoch_by_clock();
        bool are_values_checked = archive::has_checksum(file.content());
        if (!from.log.empty()) {
            const etcd_log log = read_log(from.log, database.applied_index());
            reading(from.log, [&] { replay(log, database, copy); });
            logged_v2_key = log.v2_key();
            used = log.is_fresh_from_restore() ? used : epoch_after(log.term(), log.last_index());
            are_values_checked = are_values_checked || log.is_fresh_from_restore(); // by etcdutl
        } else if (!archive::has_checksum(file.content())) {
            copy.note("the write-ahead log was not read: the last writes may be missing");
        }
        if (!are_values_checked) {
            copy.note("the values were not checked for damage, because only a snapshot file has a "
                      "checksum for them");
        }
        note_v2_keys(from, logged_v2_key, copy);
        if (const auto present = find_etcd_files(into.data_directory);
            present && fs::is_regular_file(present->database) &&
            !fs::equivalent(present->database, from.database)) {
            copy.note(fmt::format(
                "{} may have newer writes than these. To keep them, remove the folder conclave "
                "beside it and import {} instead",
                present->database.string(),
                into.data_directory
            ));
        }
        if (!database.alarms().empty()) {
            copy.note("etcd had raised an alarm, which was not imported");
        }
        // etcd's own data are moving in, and its clients resume their watches. A snapshot of
        // Conclave is a backup.
        if (database.is_snapshot_of_conclave()) {
            directory.mark_as_restored();
        }
        return "imported " + directory.finish(secret_origin::content, used);
    });
}

} // namespace conclave::migration
