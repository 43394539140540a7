#include "server/etcd_program/etcd_folder.hpp"

#include "server/configuration/data_directory.hpp"
#include "server/etcd_program/first_members.hpp"
#include "server/etcd_program/joining.hpp"
#include "server/etcd_program/private_files.hpp"
#include "server/etcd_program/start_failure.hpp"
#include "server/tools/from_etcd/etcd_membership.hpp"

#include <conclave/log_line.hpp>
#include <conclave/text.hpp>

#include <xxhash.h>

#include <algorithm>
#include <sys/stat.h>

namespace conclave::as_etcd {

namespace {

std::string database_in(const std::string& data_directory) {
    return data_directory + "/member/snap/db";
}

/// 0 if there is no such file.
std::int64_t time_of_change(const std::string& path) {
    struct ::stat found {};

    constexpr std::int64_t ns_per_s = 1'000'000'000;
    return ::stat(path.c_str(), &found) == 0
               ? found.st_mtim.tv_sec * ns_per_s + found.st_mtim.tv_nsec
               : 0;
}

/// Each commit of etcd, and so each start, changes one of the first two pages of its database.
imported_files describe_files(const std::string& data_directory) {
    constexpr std::size_t two_pages_size_max = std::size_t{128} << 10U;
    const std::string database = database_in(data_directory);
    const auto beginning = configuration::read_file(database, two_pages_size_max);
    if (!beginning) {
        refuse_start("{} {}", database, beginning.error());
    }
    return {
        XXH3_64bits(beginning->data(), beginning->size()),
        time_of_change(database),
        time_of_change(data_directory + "/conclave/identity")};
}

member_record members_of_etcd(
    const given_flags& flags, const migration::etcd_files& files, const std::string& data_directory
) {
    const migration::etcd_membership found = migration::read_etcd_membership(files);
    const bool is_forced = flags.is_on("force-new-cluster");
    std::vector<first_member> members;
    for (const migration::etcd_member& each : found.members) {
        if (each.id == found.own_id || !is_forced) {
            members.push_back(
                {{found.cluster_id, each.id, each.name, each.peer_urls},
                 each.is_learner && !is_forced}
            );
        }
    }
    const bool is_member =
        std::ranges::count(found.members, found.own_id, &migration::etcd_member::id) != 0;
    if (!is_member || (members.size() > 1 && !found.is_fresh_from_restore)) {
        refuse_start(
            "{}/member is the data directory of one of several etcd members, or of a removed one, "
            "and Conclave cannot be their peer; run \"etcdctl snapshot save\", stop all members, "
            "and run \"etcdutl snapshot restore\" for each, or start one with --force-new-cluster "
            "and add the others again; if the others run Conclave already, start this one on an "
            "empty directory (docs/from-etcd.md)",
            data_directory
        );
    }
    return record_of(std::move(members), found.own_id);
}

} // namespace

bool has_etcd_data(const std::string& data_directory) {
    return std::filesystem::exists(database_in(data_directory));
}

member_record
import_etcd_data(const given_flags& flags, const configuration::settings& configured) {
    const std::string& directory = configured.data_directory;
    const migration::etcd_files files{
        database_in(directory), flags.text("wal-dir", directory + "/member/wal")};
    member_record record = members_of_etcd(flags, files, directory);
    check_schemes(flags, record, configured.quorum_uses_tls, true);
    // From here on, the next start knows that the folder `conclave` holds nothing but this import.
    record.state = member_state::importing;
    write_record(directory, record);
    log(log_level::info, "importing the data of etcd in {}/member, which stay unchanged", directory
    );
    try {
        const std::string report =
            migration::import_etcd(files, {directory, configured.log_directory});
        for (const std::string_view line : text::split(report, '\n')) {
            if (!line.empty()) {
                log_line(log_level::info, line);
            }
        }
    } catch (const std::exception&) {
        std::filesystem::remove(record_file(directory)); // the import has left nothing
        throw;
    }
    record.state = member_state::member;
    record.imported = describe_files(directory);
    write_record(directory, record);
    return record;
}

/// A second restore of one snapshot has the same content, and only the time tells. A copy changes
/// the times in both folders.
void check_imported(const std::string& data_directory, std::optional<member_record>& record) {
    const imported_files now = describe_files(data_directory);
    const imported_files then = record ? record->imported : imported_files{};
    if (!record || now.hash != then.hash ||
        (now.database_time != then.database_time && now.identity_time == then.identity_time)) {
        refuse_start(
            "{0} has two sets of data: {0}/member was written by etcd or by a restore, and is not "
            "the source of {0}/conclave; move member away to keep the writes that Conclave has "
            "taken, or conclave (also that in --wal-dir) to begin again from member",
            data_directory
        );
    }
    record->imported = now;
}

void keep_member_folder(const std::string& data_directory) {
    if (!has_member_folder(data_directory)) {
        write_private_file(
            data_directory + "/member/README",
            "The data of this member are in ../conclave.\n"
            "To empty it, delete the whole data directory.\n"
        );
        write_private_file(
            data_directory + "/member/snap",
            "This file keeps etcd's own program from starting here with an empty store.\n"
        );
    }
}

bool has_member_folder(const std::string& data_directory) {
    return std::filesystem::exists(data_directory + "/member");
}

} // namespace conclave::as_etcd
