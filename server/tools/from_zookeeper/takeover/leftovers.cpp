#include "server/tools/from_zookeeper/takeover/leftovers.hpp"

#include "server/daemon/takeover_guard/old_server_guard.hpp"
#include "server/system/sockets/sockets.hpp"
#include "server/tools/from_zookeeper/takeover/control_socket.hpp"
#include "server/tools/from_zookeeper/takeover/discovery.hpp"
#include "server/tools/from_zookeeper/takeover/finishing.hpp"
#include "server/tools/from_zookeeper/takeover/log_tail.hpp"
#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/refusal.hpp"

namespace conclave::takeover {

std::string find_running_source(const follower_settings& settings) {
    const source_settings& source = settings.source;
    if (const std::optional<endpoint> found = find_serving_zookeeper(source.client_addresses)) {
        return to_string(*found);
    }
    if (const auto& place = source.files) {
        const auto files =
            maintenance::list_zookeeper_files(place->data_directory, place->log_directory);
        return is_log_in_use(files).value_or(false) ? place->data_directory : "";
    }
    // Conclave has the same quorum ports on the same hosts, but only ZooKeeper has election ports.
    const server_list members = settings.server ? settings.server->members : server_list{};
    for (const endpoint& each : source.quorum_addresses) {
        bool runs = fence::dial(each).has_value();
        for (const auto& [id, server] : members.servers) {
            if (runs && fence::is_same_endpoint(quorum_address(server), each)) {
                runs = fence::dial(election_address(server)).has_value();
            }
        }
        if (runs) {
            return to_string(each);
        }
    }
    return {};
}

namespace {

std::string objection_to_running_source(const follower_settings& settings) {
    const std::string running = find_running_source(settings);
    return running.empty()
               ? running
               : fmt::format(
                     "the data is that of an earlier takeover, but ZooKeeper still serves at {}. "
                     "If the clients have moved already, stop ZooKeeper and mask its units. "
                     "Otherwise, to follow it, move the folders conclave and takeover out of the "
                     "dataDir",
                     running
                 );
}

} // namespace

result<status, std::string> read_reviewed_status(const follower_settings& settings) {
    result<status, std::string> found = read_status(settings.folder);
    if (!found) {
        return found;
    }
    const auto record = settings.folder.read_record().value_or(fence::takeover_record{});
    for (const endpoint& each : record.old_servers) {
        if (fence::dial(each)) {
            found->objections.push_back(fence::running_again_text(each));
        }
    }
    if (found->state == "finished" && found->objections.empty()) {
        if (std::string running = objection_to_running_source(settings); !running.empty()) {
            found->objections.push_back(std::move(running));
        }
    }
    return found;
}

void require_real_takeover(const follower_settings& settings) {
    const fence::takeover_folder& folder = settings.folder;
    const bool is_alone = !settings.server || settings.server->members.servers.size() <= 1;
    if (is_alone && !folder.has_server_data()) {
        refuse(
            "{} records a finished takeover, but its data in {} is missing. Put that back; or, to "
            "follow ZooKeeper again, remove {}",
            folder.record_file().string(),
            folder.server_data().string(),
            folder.path().string()
        );
    }
    const fence::takeover_record record = folder.read_record().value_or(fence::takeover_record{});
    const std::string objection = record.ending == fence::takeover_ending::rehearsal
                                      ? std::string{rehearsal_text}
                                      : objection_to_running_source(settings);
    if (!objection.empty()) {
        refuse("{} holds data of a server already: {}", folder.data_directory.string(), objection);
    }
}

} // namespace conclave::takeover
