#include "server/tools/from_zookeeper/takeover/finishing.hpp"

#include "server/disk/log/posix_file_system.hpp"
#include "server/system/ownership/inherited_owner.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/from_zookeeper/takeover/member_watch.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/maintenance/durable_file.hpp"
#include "server/tools/maintenance/founding.hpp"
#include "server/tools/maintenance/unused_data.hpp"

#include <fstream>
#include <unistd.h>

namespace conclave::takeover {

namespace {

namespace fs = std::filesystem;

struct old_log {
    zxid end;
    bool is_compared = false; ///< it has a digest for the place of the copy
};

/// Checks that the log is whole and belongs to the history of the copy.
old_log
examine_old_log(const maintenance::data_place& place, const stored_copy& copy, bool verifies) {
    const maintenance::zookeeper_listing files = list_files(place);
    const std::string folders = fmt::format("{}", fmt::join(files.folders, " and "));
    if (is_log_in_use(files).value_or(false)) {
        refuse("the ZooKeeper server that writes to {} is still running; stop it first", folders);
    }
    const zxid last = copy.position().last;
    const auto own_digest = static_cast<std::int64_t>(copy.nodes().totals().zookeeper_digest);
    zxid end;
    bool shares_an_epoch = false;
    zxid shared_end; // the last transaction that the copy has too
    std::optional<maintenance::zookeeper_digest> expected;
    or_refuse(log_tail{place, last}.read([&](const auto& next, auto digest) {
        end = next.at;
        const epoch in = next.at.in_epoch();
        shares_an_epoch = shares_an_epoch || in == last.in_epoch() || next.at <= last ||
                          in == copy.position().followed;
        if (next.at <= last) {
            shared_end = next.at;
            expected = maintenance::is_refused_write(next) ? expected : digest;
        }
        return true;
    }));
    const bool is_compared = verifies && shared_end == last && expected &&
                             expected->version == maintenance::known_digest_version;
    const bool differs = is_compared && expected->value != own_digest;
    const zxid snapshot = files.snapshots.empty() ? zxid{} : files.snapshots.back().at;
    if (end == zxid{} || (snapshot.counter() != 0 && snapshot > std::max(end, last))) {
        refuse(
            "the newest part of ZooKeeper's transaction log is not in {}. Name the zoo.cfg of the "
            "server, so that its dataLogDir is found",
            folders
        );
    }
    const bool has_missed_the_leader =
        files.epoch < copy.position().followed.value && end.in_epoch() < copy.position().followed;
    if (differs || !shares_an_epoch || has_missed_the_leader) {
        refuse(
            "the log in {} does not continue this copy at zxid 0x{:x}. Name the directory of a "
            "server that ran until the end, or use conclaved import",
            folders,
            last.value
        );
    }
    return {end, is_compared};
}

/// The ids in the files myid of the directories.
std::set<server_id> servers_of(const std::vector<maintenance::data_place>& places) {
    std::set<server_id> found;
    for (const maintenance::data_place& each : places) {
        if (std::uint32_t id = 0; std::ifstream{fs::path{each.data_directory} / "myid"} >> id) {
            found.emplace(id);
        }
    }
    return found;
}

/// Refuses the logs of a minority, unless the election of the new servers makes up for the others.
void require_own_share(
    const follower_settings& settings, const server_list& old, const std::set<server_id>& covered
) {
    // If the operator has named only the directory, its id stands for the old server that has it.
    const std::set<server_id> ids = servers_of({{settings.folder.data_directory, {}}});
    const std::string objection =
        settings.server ? fence::objection_to_minority(
                              old, covered, settings.server->members, settings.server->id
                          )
        : ids.empty() ? fence::objection_to_minority(old, covered, {}, {})
                      : fence::objection_to_minority(old, covered, old, *ids.begin());
    if (!objection.empty()) {
        refuse(
            "cannot finish the takeover: --old-data names no majority of ZooKeeper's servers, so "
            "acknowledged writes may be missing: the files myid in its directories show {} of {} "
            "servers, and {}. Name the dataDir of each server of a majority{}. --force finishes "
            "all the same",
            covered.size(),
            old.servers.size(),
            objection,
            settings.server ? ""
                            : ". For a member of a new ensemble, name its configuration file "
                              "instead of its directory"
        );
    }
}

maintenance::data_place place_of(const follower_settings& settings) {
    return {settings.folder.data_directory, settings.log_directory};
}

void make_folder(const fs::path& path) {
    std::error_code failed;
    ownership::make_directories(path, failed);
    if (failed) {
        refuse("cannot create {}: {}", path.string(), failed.message());
    }
}

} // namespace

void require_unused(const follower_settings& settings) {
    const fence::takeover_folder& folder = settings.folder;
    const bool is_switched = folder.is_switched();
    if (!is_switched && maintenance::has_only_unused_data(place_of(settings))) {
        return;
    }
    if (is_switched || folder.has_server_data()) {
        refuse(
            "{} holds data of a server already. Name an empty directory, or move the {} away first",
            folder.data_directory.string(),
            is_switched ? "folders conclave and takeover" : "folder conclave"
        );
    }
    if (!settings.log_directory.empty() &&
        fs::exists(settings.log_directory / "conclave" / "log")) {
        refuse(
            "{} holds data of a server already. Name an empty dataLogDir, or move the folder "
            "conclave away first",
            settings.log_directory.string()
        );
    }
}

txnlog::directory_lock claim(const follower_settings& settings) {
    const fence::takeover_folder& folder = settings.folder;
    if (!folder.is_switched()) {
        maintenance::remove_unused_data(place_of(settings));
    }
    require_unused(settings);
    make_folder(folder.path());
    // The folder holds all data of the ensemble, and a socket that finishes the takeover.
    fs::permissions(folder.path(), fs::perms::owner_all);
    txnlog::posix_file_system files;
    txnlog::directory_lock lock = txnlog::directory_lock::take(files, folder.path(), ::getpid());
    fs::remove(folder.record_file()); // of an installation that was interrupted
    fs::remove(folder.minority_file());
    return lock;
}

void write_record(const fence::takeover_folder& folder, const fence::takeover_record& record) {
    make_folder(folder.path());
    or_refuse(maintenance::write_text_durably(folder.ending_file(), ending_text(record)));
    or_refuse(maintenance::write_text_durably(folder.record_file(), to_text(record)));
}

std::string
apply_old_logs(stored_copy& copy, const follower_settings& settings, const finish_order& order) {
    const bool verifies = settings.source.verifies_digests;
    // A transaction of an older epoch than the last leader's was discarded by that leader.
    const zxid before = copy.reached();
    const maintenance::data_place* newest = nullptr;
    zxid newest_end = before;
    std::string notes;
    for (const maintenance::data_place& each : order.old_data) {
        const auto [end, is_compared] = examine_old_log(each, copy, verifies);
        if (!is_compared) {
            notes += fmt::format(
                "note: the copy was not compared with the log of {}, because {}\n",
                each.data_directory,
                verifies ? "the log has no digest for the zxid of the copy" : "digests are ignored"
            );
        }
        if (end < before) {
            notes += fmt::format(
                "note: the log of {} ends before this copy, so it cannot have the last writes. "
                "That server stopped early, or the directory is an old copy\n",
                each.data_directory
            );
        }
        if (order.old_data.size() > 1) { // a copy that was made too early shows only here
            notes +=
                fmt::format("the log of {} ends at zxid 0x{:x}\n", each.data_directory, end.value);
        }
        if (end > newest_end) {
            newest = &each;
            newest_end = end;
        }
    }
    // An acknowledged write is in the logs of a quorum, so in at least one of these if the other
    // servers are no quorum.
    const server_list members = or_refuse(parse_members(copy.origin(), {}));
    const std::set<server_id> covered = servers_of(order.old_data);
    const bool is_complete =
        !is_quorum(members, [&](server_id id) { return !covered.contains(id); });
    if (!is_complete && !order.is_forced) {
        require_own_share(settings, members, covered);
    }
    std::int64_t count = 0;
    if (newest != nullptr) {
        result<void, std::string> applied;
        or_refuse(log_tail{*newest, before}.read([&](const auto& next, auto /*digest*/) {
            if (next.at > before) {
                applied = copy.apply(next, verifies);
                ++count;
            }
            return applied.has_value();
        }));
        if (!applied || !copy.mismatch().empty()) {
            refuse(
                "the log of {} does not continue this copy: {}. Name the directory of another "
                "server, or use conclaved import",
                newest->data_directory,
                applied ? copy.mismatch() : applied.error()
            );
        }
    }
    if (!is_complete && !order.is_forced) {
        std::string mark = members_text(members);
        for (const server_id id : covered) {
            mark += fmt::format("log={}\n", id.value);
        }
        or_refuse(maintenance::write_text_durably(settings.folder.minority_file(), mark));
    }
    return fmt::format(
        "read {} more transactions from ZooKeeper's log\n{}{}",
        count,
        notes,
        is_complete
            ? ""
            : "note: only the logs of a majority hold every write. Finish each new server with the "
              "log of another old one; the new servers then elect the newest. A directory that was "
              "copied before ZooKeeper stopped lacks writes, and no check can see that\n"
    );
}

std::string install(
    const fence::takeover_folder& folder,
    std::unique_ptr<stored_copy> copy,
    const fence::takeover_record& record
) {
    const fence::takeover_folder staging{folder.path() / "staging"};
    fs::remove_all(staging.data_directory);
    txnlog::posix_file_system files;
    auto founding = or_refuse(maintenance::founding::begin(files, {staging.data_directory, {}}));
    write_record(folder, record);

    copy->seal();
    const state_mark end = copy->current_mark();
    std::string report = fmt::format(
        "took over {} nodes and {} sessions as of zxid 0x{:x}, digest {:016x}{:016x}",
        copy->nodes().totals().counted.node_count,
        copy->nodes().sessions().size(),
        end.at.value,
        end.sum.high,
        end.sum.low
    );
    copy.reset();
    // The folder of the copy stays until the end, because it marks the takeover as unfinished.
    make_folder(founding->checkpoint_path());
    fs::rename(folder.copy() / "data.mdb", founding->checkpoint_path() / "data.mdb");
    std::error_code ignored; // a copy that an earlier release has begun gets its checksums later
    fs::rename(folder.copy() / "data.sums", founding->checkpoint_path() / "data.sums", ignored);
    or_refuse(founding->finish(end.at, end.at.in_epoch()));
    founding.reset();
    const fs::path minority = folder.minority_file();
    if (std::ifstream mark{minority}) {
        const std::string text{std::istreambuf_iterator{mark}, {}};
        or_refuse(maintenance::write_text_durably(staging.server_data() / minority.filename(), text)
        );
        fs::remove(minority);
    }
    fs::rename(staging.server_data(), folder.server_data());
    if (const std::error_code failed = files.sync_directory(folder.data_directory)) {
        refuse("cannot sync {}: {}", folder.data_directory.string(), failed.message());
    }
    fs::remove_all(folder.copy());
    fs::remove_all(staging.data_directory);
    if (record.ending == fence::takeover_ending::rehearsal) {
        report += fmt::format("\nnote: {}", rehearsal_text);
    }
    return report;
}

std::string finish_idle_copy(const follower_settings& settings, const finish_order& order) {
    const fence::takeover_folder& folder = settings.folder;
    require_unused(settings);
    std::optional<txnlog::directory_lock> lock;
    std::unique_ptr<stored_copy> copy;
    if (folder.is_unfinished()) {
        lock = claim(settings);
        copy = stored_copy::open(folder.copy());
    }
    if (copy == nullptr) {
        refuse(
            "{} holds no complete copy of ZooKeeper's data; run conclaved follow first",
            folder.data_directory.string()
        );
    }
    const server_list members = or_refuse(parse_members(copy->origin(), {}));
    const bool may_write = is_quorum(members, [&](server_id id) {
        return probe_member(id, members.servers.at(id), settings.source) != member_state::stopped;
    });
    if (!order.is_forced && (may_write || order.old_data.empty())) {
        refuse(
            "conclaved follow is not running on {}. {}",
            folder.data_directory.string(),
            may_write ? writes_possible_text : no_proof_text
        );
    }
    const std::string read = order.old_data.empty() ? "" : apply_old_logs(*copy, settings, order);
    const fence::takeover_record record{
        false,
        election_addresses(may_write ? server_list{} : members),
        may_write ? fence::takeover_ending::rehearsal : fence::takeover_ending::unknown};
    return read + install(folder, std::move(copy), record);
}

} // namespace conclave::takeover
