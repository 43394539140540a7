#include "server/tools/commands/cluster/earlier_server.hpp"

#include "server/configuration/load.hpp"
#include "server/tools/commands/cluster/programs.hpp"
#include "server/tools/maintenance/refusal.hpp"
#include "server/tools/maintenance/stopped_server.hpp"
#include "server/tools/maintenance/unused_data.hpp"

#include <ctime>

namespace conclave::cluster {

namespace {

namespace fs = std::filesystem;

[[noreturn]] void refuse_data_in(const fs::path& store) {
    maintenance::refuse(
        "{} holds data of an earlier server, so nothing was installed. To give up that data, stop "
        "the server, move the directory away, and repeat the installation",
        store.string()
    );
}

bool is_without_client_data(const fs::path& data_directory) {
    constexpr std::int64_t built_in_node_count = 5;
    const maintenance::data_place where{data_directory, {}};
    if (maintenance::has_only_unused_data(where)) {
        return true;
    }
    const auto opened = maintenance::stopped_server::open(where);
    if (!opened) {
        return false;
    }
    const core::applied_state& state = (*opened)->state();
    return state.nodes().node_count() == built_in_node_count && state.keys().key_count() == 0 &&
           state.keys().access().users().empty() && !state.has_tenants();
}

void move_aside(const fs::path& directory, std::string_view content) {
    const std::string aside =
        fmt::format("{}-before-install-{}", directory.string(), std::time(nullptr));
    fs::rename(directory, aside);
    fmt::print("moved {} to {}\n", content, aside);
}

} // namespace

void retire_earlier_server(const fs::path& configuration_file, const fs::path& data_directory) {
    const fs::path store = data_directory / "conclave";
    const configuration::settings earlier = configuration::load(configuration_file).values;
    const bool is_as_packaged = earlier.members.servers.empty() &&
                                earlier.dynamic_configuration_file.empty() &&
                                earlier.log_directory == earlier.data_directory;
    // These cases need no look into the store, for which the server would have to stop.
    for (const fs::path& each :
         {fs::path{earlier.data_directory} / "conclave", store, data_directory / "version-2"}) {
        if (each.is_absolute() && exists(each) && (each != store || !is_as_packaged)) {
            refuse_data_in(each);
        }
    }
    const bool was_active = run_program({"systemctl", "is-active", "--quiet", "conclave"}) == 0;
    systemctl({"stop", "conclave"});
    if (exists(store)) {
        if (!is_without_client_data(data_directory)) {
            if (was_active) {
                systemctl({"start", "conclave"});
            }
            refuse_data_in(store);
        }
        move_aside(store, "the empty store of the standalone server");
    }
    // The timer could not add to the backups of another ensemble.
    if (const fs::path backups = "/var/backups/conclave"; exists(backups / "backup.json")) {
        move_aside(backups, "the earlier backups");
    }
}

} // namespace conclave::cluster
