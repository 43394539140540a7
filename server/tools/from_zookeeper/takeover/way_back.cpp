#include "server/tools/from_zookeeper/takeover/way_back.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/disk/archive/zookeeper_export.hpp"
#include "server/disk/log/posix_file_system.hpp"
#include "server/system/ownership/inherited_owner.hpp"
#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"
#include "server/tools/from_zookeeper/takeover/renumbering.hpp"
#include "server/tools/maintenance/durable_file.hpp"
#include "server/tools/maintenance/stopped_server.hpp"

namespace conclave::takeover {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view zookeeper_folder = "version-2";

void write_zookeeper_files(maintenance::stopped_server& server, const fs::path& folder) {
    const zxid last = server.state().last_applied().at;
    const std::string name = fmt::format("snapshot.{:x}", last.value);
    or_refuse(maintenance::write_durably(folder / name, [&](auto write) {
        archive::zookeeper_export parts{server.tables()};
        for (bytes part; or_refuse(parts.next(part)) && write(part);) {
            part.clear();
        }
        return result<void, std::string>{};
    }));
    // ZooKeeper ranks candidates by currentEpoch first, so that is the epoch of the last entry.
    or_refuse(maintenance::write_text_durably(
        folder / "currentEpoch", std::to_string(last.in_epoch().value)
    ));
    const epoch accepted = std::max(server.promised(), last.in_epoch());
    or_refuse(
        maintenance::write_text_durably(folder / "acceptedEpoch", std::to_string(accepted.value))
    );
}

/// Puts `replacement` in the place of ZooKeeper's folder. @return a line if it had files
std::string replace_zookeeper_folder(const fs::path& directory, const fs::path& replacement) {
    const fs::path folder = directory / zookeeper_folder;
    std::string line;
    if (fs::exists(folder) && !fs::is_empty(folder)) {
        fs::path aside = folder;
        for (int number = 1; fs::exists(aside); ++number) {
            aside = fmt::format("{}.old-{}", folder.string(), number);
        }
        fs::rename(folder, aside);
        line = fmt::format("moved ZooKeeper's earlier files to {}\n", aside.string());
    }
    fs::rename(replacement, folder);
    if (const std::error_code failed = txnlog::posix_file_system{}.sync_directory(directory)) {
        refuse("cannot sync {}: {}", directory.string(), failed.message());
    }
    return line;
}

fs::path make_replacement(const fs::path& directory) {
    fs::path folder = directory / fmt::format("{}.new", zookeeper_folder);
    std::error_code failed;
    fs::remove_all(folder, failed);
    ownership::make_directories(folder, failed);
    if (failed) {
        refuse("cannot create {}: {}", folder.string(), failed.message());
    }
    return folder;
}

void check_target(const maintenance::data_place& to, zxid last) {
    if ((fs::path{to.data_directory} / "").parent_path().filename() == zookeeper_folder) {
        refuse("name ZooKeeper's dataDir, not the folder {} in it", zookeeper_folder);
    }
    const auto files = maintenance::list_zookeeper_files(to.data_directory, to.log_directory);
    if (is_log_in_use(files).value_or(false)) {
        refuse("the ZooKeeper server of {} is running; stop it first", to.data_directory);
    }
    if (!files.logs.empty() && files.logs.back().at > last) {
        refuse(
            "ZooKeeper has newer transactions in {} than this server. To discard them, move its "
            "folder {} away first",
            to.data_directory,
            zookeeper_folder
        );
    }
}

/// ZooKeeper takes its members from its files, not from the snapshot.
/// @return a note, if they may not be those of this server
std::string
review_members(const core::applied_state& state, const server_list& old, bool is_forced) {
    const zab::membership& present = state.members().stable;
    const server_list own = or_refuse(parse_members(replica::config_text(present), "0.0.0.0"));
    const std::string steps = describe_difference(renumbering{own, old}(own), old);
    if (!steps.empty() && !is_forced) {
        refuse(
            "the server lines of ZooKeeper differ from the present members, so it would undo a "
            "reconfig. In its zoo.cfg or dynamic file, {}; then run this command again. If this "
            "server has missed the last reconfig, use --force",
            steps
        );
    }
    // Members that come from configuration files have the first zxid of an epoch as their version.
    const bool is_unchecked = old.servers.empty() && present.version.counter() != 0;
    return steps.empty() && !is_unchecked
               ? ""
               : "note: ZooKeeper takes its members from its own files. This server had:\n" +
                     members_text(own);
}

std::string describe_sessions(const core::applied_state& state) {
    std::int64_t lost_count = 0;
    state.znodes().for_each_session([&](session_id id, std::int32_t /*timeout_ms*/) {
        lost_count += state.znodes().imported_password(id).empty() ? 1 : 0;
    });
    return lost_count == 0 ? "all sessions continue\n"
                           : fmt::format(
                                 "note: sessions that were opened without takeover.wayBack=true "
                                 "will expire ({})\n",
                                 lost_count
                             );
}

} // namespace

std::string switch_back(
    const maintenance::data_place& from,
    const maintenance::data_place& to,
    const server_list& old_members,
    bool is_forced
) {
    const fence::takeover_folder folder{from.data_directory};
    const auto server = or_refuse(maintenance::stopped_server::open(from));
    const core::applied_state& state = server->state();
    if (state.keys().key_count() > 0 && !is_forced) {
        refuse(
            "{} holds keys of etcd clients, which ZooKeeper cannot store; --force leaves them "
            "behind",
            from.data_directory
        );
    }
    if (state.has_tenants() && !is_forced) {
        refuse(
            "{} holds tenants other than default, which ZooKeeper cannot store; --force leaves "
            "them behind",
            from.data_directory
        );
    }
    const std::string members_note = review_members(state, old_members, is_forced);
    check_target(to, state.last_applied().at);
    const fs::path replacement = make_replacement(to.data_directory);
    try {
        write_zookeeper_files(*server, replacement);
        write_record(folder, {true, {}});
    } catch (...) {
        fs::remove_all(replacement);
        throw;
    }
    // The snapshot comes first: it is newer than the old log, so a crash in between loses nothing.
    std::string report = replace_zookeeper_folder(to.data_directory, replacement);
    if (fs::exists(to.log_directory) && !fs::equivalent(to.log_directory, to.data_directory)) {
        report += replace_zookeeper_folder(to.log_directory, make_replacement(to.log_directory));
    }
    return fmt::format(
        "{}wrote {} nodes as of zxid 0x{:x} to {}\n{}{}",
        report,
        state.nodes().node_count() - 1, // that count has the root twice
        state.last_applied().at.value,
        (fs::path{to.data_directory} / zookeeper_folder).string(),
        describe_sessions(state),
        members_note
    );
}

} // namespace conclave::takeover
