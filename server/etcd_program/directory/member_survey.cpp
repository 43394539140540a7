#include "server/etcd_program/directory/member_survey.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/daemon/etcd_guard.hpp"
#include "server/daemon/import_check.hpp"
#include "server/daemon/start_facts.hpp"

#include <fmt/format.h>
#include <xxhash.h>

#include <stdexcept>
#include <sys/stat.h>

namespace conclave::as_etcd {

namespace fs = std::filesystem;

namespace {

/// 0 if there is no such file.
std::int64_t time_of_change(const std::string& path) {
    struct ::stat found {};

    constexpr std::int64_t ns_per_s = 1'000'000'000;
    return ::stat(path.c_str(), &found) == 0
               ? found.st_mtim.tv_sec * ns_per_s + found.st_mtim.tv_nsec
               : 0;
}

/// A second restore of one snapshot has the same content, and only the time tells. A copy changes
/// the times in both folders.
bool is_imported_database(const member_folder& folder, const member_record& record) {
    const imported_files now = describe_etcd_files(folder);
    const imported_files& then = record.imported;
    return now.hash == then.hash &&
           (now.database_time == then.database_time || now.identity_time != then.identity_time);
}

std::string find_wrong_directory(const member_folder& folder, bool has_record) {
    const std::string root = folder.root();
    if (fs::exists(folder.root() / "myid")) {
        return fmt::format(
            "{} has a file myid, so it belongs to a server with a configuration file; start that "
            "one with conclaved, or correct --data-dir",
            root
        );
    }
    if (fs::exists(etcd_guard::database_in(root)) && !fs::exists(folder.path())) {
        return fmt::format(
            "{} is the folder member of a data directory; give --data-dir the directory above it",
            root
        );
    }
    // With --wal-dir, `member/conclave` may hold only the log, which has no identity file.
    if (folder.is_beside() && fs::exists(folder.path() / "conclave" / "identity")) {
        return fmt::format(
            "{0} has two sets of data, {0}/conclave and {0}/member/conclave; move the unwanted "
            "one away",
            root
        );
    }
    if (folder.is_beside() && !has_record &&
        fs::is_directory(etcd_guard::database_in(folder.path()))) {
        return fmt::format(
            "{} belongs to a server with a configuration file; start that one with conclaved, or "
            "correct --data-dir",
            root
        );
    }
    return {};
}

std::string describe_changed_guard(const member_folder& folder) {
    return fmt::format(
        "files were deleted or added in {0}/snap or in {1}, but the data are in {2}/conclave. To "
        "reset or restore this member, move the whole folder {2} away first. To continue with its "
        "data, move the added files away, and delete {0}/README",
        folder.path().string(),
        folder.etcd_log().string(),
        folder.home().string()
    );
}

/// With files of etcd beside the store, serving the wrong ones would lose writes.
std::string
find_second_data(const member_folder& folder, const std::optional<member_record>& record) {
    const bool is_guarded = !folder.is_beside() && fs::exists(etcd_guard::mark_in(folder.path()));
    if (etcd_guard::has_database(folder.path()) &&
        (is_guarded || !record || !is_imported_database(folder, *record))) {
        return fmt::format(
            "{1} has two sets of data: {0}/snap/db was written by etcd or by a restore, and is not "
            "the source of {1}/conclave. To keep the writes that Conclave has taken, move "
            "{0}/snap away. To begin again from etcd's files, move {1}/conclave away",
            folder.path().string(),
            folder.home().string()
        );
    }
    if (is_guarded ? !etcd_guard::is_intact(folder.path(), folder.etcd_log())
                   : etcd_guard::has_files_in_guard(folder.path())) {
        return describe_changed_guard(folder);
    }
    return {};
}

std::string find_part_of_etcd(const member_folder& folder) {
    for (const fs::path& log : {folder.path() / "wal", folder.etcd_log()}) {
        if (etcd_guard::has_log(log) && !etcd_guard::has_database(folder.path())) {
            return fmt::format(
                "{} has a log of etcd, but the database {} is missing; put it back, or move the "
                "log away to begin without data",
                log.string(),
                etcd_guard::database_in(folder.path()).string()
            );
        }
    }
    return etcd_guard::has_files_in_guard(folder.path()) ? describe_changed_guard(folder) : "";
}

/// A first start writes its record before the guard. Release 0.3.0 had a file as its guard.
bool has_had_data(const member_folder& folder) {
    const fs::path& member = folder.path();
    try {
        const std::optional<member_record> record = read_record(folder.home());
        const bool has_guard =
            fs::exists(etcd_guard::database_in(member)) || fs::is_regular_file(member / "snap");
        return fs::exists(member / etcd_guard::retired_name) ||
               (record ? record->version != zxid{} : has_guard);
    } catch (const std::runtime_error&) {
        return true; // a damaged record must not keep the member from joining its cluster
    }
}

std::string find_remains(const member_folder& folder) {
    if (has_had_data(folder)) {
        return fmt::format(
            "{0} has had data, but {0}/conclave is missing or empty; put that folder back (release "
            "0.3.0 kept it beside member), or move all of {0} away to begin without data",
            folder.home().string()
        );
    }
    if (const fs::path log = folder.log_directory() / "conclave";
        fs::exists(log) && !fs::is_empty(log)) {
        return fmt::format(
            "--wal-dir has the log {}, but its data in {}/conclave are missing; mount them or put "
            "them back, or move the log away to begin without data",
            log.string(),
            folder.home().string()
        );
    }
    return {};
}

} // namespace

member_survey survey_member(const member_folder& folder, configuration::settings configured) {
    member_survey survey;
    auto& [found, record] = survey;
    startup::member_facts& member = found.member.emplace();
    found.data_directory = folder.root();
    configured.data_directory = folder.home();
    configured.log_directory = folder.log_directory();
    read_store_facts(configured, found);
    read_import_facts(configured, found.migration);
    if (fs::exists(folder.path() / "takeover" / "sealed")) {
        found.migration.takeover = startup::takeover_state::copying;
    }
    if (folder.has_own_data()) { // an interrupted move has left the record in `member`
        record =
            read_record(fs::exists(record_file(folder.home())) ? folder.home() : folder.path());
    } else {
        member.remains = find_remains(folder);
    }
    if (record) {
        note_record(*record, startup::membership::unknown, found);
    }
    if (record && found.asked.has_peers && fs::exists(folder.force_mark())) {
        member.force_mark = folder.force_mark();
    }
    member.has_etcd_database = etcd_guard::has_database(folder.path());
    member.was_reset = folder.is_beside() && !fs::exists(folder.path());
    member.conflict = find_wrong_directory(folder, record.has_value());
    if (member.conflict.empty() && member.state != startup::membership::importing) {
        member.conflict =
            found.store.exists ? find_second_data(folder, record) : find_part_of_etcd(folder);
    }
    return survey;
}

void note_record(const member_record& record, startup::membership unsettled, startup::facts& into) {
    startup::member_facts& member = into.member.value();
    into.asked.has_peers = record.members.servers.size() > 1;
    member.has_seen_election = record.version != zxid{};
    switch (record.state) {
    case member_state::member:
        member.state = member.has_seen_election || record.imported != imported_files{}
                           ? startup::membership::settled
                           : unsettled;
        break;
    case member_state::importing:
        member.state = startup::membership::importing;
        break;
    case member_state::forcing:
        member.state = startup::membership::forcing;
        break;
    case member_state::removed:
        member.state = startup::membership::removed;
        break;
    }
}

/// Each commit of etcd, and so each start, changes one of the first two pages of its database.
imported_files describe_etcd_files(const member_folder& folder) {
    constexpr std::size_t two_pages_size_max = std::size_t{128} << 10U;
    const std::string database = etcd_guard::database_in(folder.path());
    const auto beginning = configuration::read_file(database, two_pages_size_max);
    if (!beginning) {
        throw std::runtime_error{fmt::format("{} {}", database, beginning.error())};
    }
    return {
        XXH3_64bits(beginning->data(), beginning->size()),
        time_of_change(database),
        time_of_change(folder.home() / "conclave" / "identity")};
}

} // namespace conclave::as_etcd
