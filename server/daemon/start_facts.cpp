#include "server/daemon/start_facts.hpp"

#include "server/daemon/import_check.hpp"
#include "server/daemon/new_member_mark.hpp"
#include "server/daemon/old_data.hpp"
#include "server/daemon/takeover_guard.hpp"
#include "server/disk/log/quarantine.hpp"

#include <conclave/log_line.hpp>

#include <filesystem>
#include <stdexcept>

namespace conclave {

namespace {

/// A path that cannot be examined counts as present, so that it is never taken for an empty store.
/// Opening the store then reports the cause.
bool has_entries(const std::filesystem::path& folder) {
    std::error_code failed;
    const bool is_empty = std::filesystem::is_empty(folder, failed);
    return failed ? failed != std::errc::no_such_file_or_directory : !is_empty;
}

bool has_mark(const std::filesystem::path& file) {
    std::error_code ignored; // opening the store reports a directory that cannot be read
    return std::filesystem::exists(file, ignored);
}

void read_takeover(const configuration::settings& configured, startup::migration_facts& into) {
    using enum startup::takeover_state;
    const fence::takeover_folder folder{configured.data_directory};
    try {
        if (folder.is_switched()) {
            const std::string source = takeover_source_text(configured.takeover);
            into.takeover = folder.needs_review(source) ? unreviewed : switched;
        } else if (folder.is_unfinished()) {
            into.takeover = copying;
        }
    } catch (const std::runtime_error& problem) {
        into.unusable_takeover = problem.what();
    }
    into.minority_objection = folder.objection_to_members(configured.members, configured.server);
}

std::string describe_minority_copy(const std::filesystem::path& mark) {
    if (!has_mark(mark)) {
        return {};
    }
    return fmt::format(
        "the takeover was finished with the logs of a minority of ZooKeeper's servers, so this "
        "server needs a quorum of servers with a finished copy; empty ones do not count. If the "
        "other copies are lost, remove {} and restart: acknowledged writes may be missing then",
        mark.string()
    );
}

} // namespace

startup::facts read_start_facts(const configuration::settings& configured) {
    startup::facts found;
    found.data_directory = configured.data_directory;
    found.asked.may_autocreate = configured.database_autocreate;
    found.asked.follows = configured.takeover.has_source();
    read_takeover(configured, found.migration);
    read_import_facts(configured, found.migration);
    read_store_facts(configured, found);
    return found;
}

void read_store_facts(const configuration::settings& configured, startup::facts& into) {
    into.asked.is_ensemble = into.member || configuration::is_ensemble(configured);
    into.asked.has_peers = configured.members.servers.size() > 1;
    into.asked.needs_all_members = configured.core.needs_all_members;

    const fence::takeover_folder folder{configured.data_directory};
    const std::filesystem::path store = folder.server_data();
    into.store.path = store;
    into.store.exists = has_entries(store);
    into.store.has_history = into.store.exists;
    into.store.has_initialize_file = configured.initialize_file_present;
    into.store.was_quarantined = has_mark(store / txnlog::quarantine_note_name);
    into.store.is_incomplete = has_mark(store / new_member_mark::incomplete_name);
    into.store.has_met_data = has_mark(store / new_member_mark::met_data_name);
    if (!into.member) {
        into.migration.minority_copy = describe_minority_copy(folder.minority_file());
        into.migration.foreign_data = describe_old_data(configured);
    }
}

void announce_plan(const startup::facts& found) {
    const startup::plan chosen = startup::plan_start(found);
    if (chosen.what == startup::action::refuse) {
        throw std::runtime_error{explain(chosen, found)};
    }
    log(log_level::info, "startup plan: {}: {}", name(chosen.what), explain(chosen, found));
    for (const std::string& each : warnings(chosen, found)) {
        log_line(log_level::warning, each);
    }
}

} // namespace conclave
