#include "server/daemon/start_settings.hpp"

#include "server/daemon/new_member_mark.hpp"
#include "server/daemon/old_data.hpp"
#include "server/daemon/replica_settings.hpp"
#include "server/daemon/takeover_guard/takeover_record.hpp"
#include "server/daemon/wall_clock.hpp"
#include "server/disk/store/memory_limit.hpp"

#include <conclave/log_line.hpp>

#include <algorithm>
#include <filesystem>

namespace conclave {

core::settings make_start_settings(
    const configuration::settings& configured,
    const storage& disk,
    bool has_sasl,
    bool is_first_start,
    const std::string& damage
) {
    core::settings made = make_replica_settings(configured, wall_clock_ms());
    made.damage = damage;
    made.forces_members = made.forces_members && is_first_start; // others may have joined since
    made.flow.fit_into(store::memory_limit());
    made.turns.read_size_max = made.flow.dirty_backlog_max;
    const txnlog::unique_id& storage = disk.identity().storage;
    bytes_view octets{reinterpret_cast<const char*>(storage.data()), storage.size()};
    jute::reader{octets}(made.storage);
    made.was_new = new_member_mark{configured.data_directory}.is_set();
    // The data that were set aside may have belonged to an ensemble.
    made.may_found = made.may_found && !disk.has_lost_history();
    made.may_begin_empty = made.may_begin_empty && !find_old_data(configured);
    // After a takeover, only servers with a finished copy vote, and clients are waiting.
    if (configuration::is_ensemble(configured) &&
        fence::takeover_folder{configured.data_directory}.read_record()) {
        made.may_found = false;
        made.bootstraps_at_once = true;
    }
    const auto minority = fence::takeover_folder{configured.data_directory}.minority_file();
    if (std::error_code ignored; std::filesystem::exists(minority, ignored)) {
        made.has_all_data = false;
        log(log_level::warning,
            "the takeover was finished with the logs of a minority of ZooKeeper's servers, so this "
            "server needs a quorum of servers with a finished copy; empty ones do not count. If "
            "the other copies are lost, remove {} and restart: acknowledged writes may be missing "
            "then",
            minority.string());
    }
    made.authentication.has_sasl = has_sasl;
    made.preparation.access.sasl_enabled |= has_sasl;
    return made;
}

bool names_other_voters(const configuration::settings& configured) {
    const core::settings made = make_replica_settings(configured, 0);
    return std::ranges::any_of(made.ensemble.members, [&](const zab::member& each) {
        return each.is_voter && each.id != made.self;
    });
}

} // namespace conclave
