/// Translates configurations into the settings of a takeover.
#pragma once

#include "server/configuration/load.hpp"
#include "server/tools/from_zookeeper/takeover/settings.hpp"

#include <optional>
#include <string>

namespace conclave {

/// Loads the configuration file `given`; for a directory, returns the defaults with that dataDir.
/// @return nothing if the file has errors, which were printed
[[nodiscard]] std::optional<configuration::loaded>
load_new_server(const std::string& given, configuration::load_options options = {});

/// The directories that the zoo.cfg `given` names, or `given` itself. Keys that Conclave would
/// refuse do not matter in ZooKeeper's file.
/// @throws takeover::refusal
[[nodiscard]] maintenance::data_place zookeeper_place(const std::string& given);

/// @throws std::runtime_error if an address, a key or the JAAS file cannot be used
[[nodiscard]] takeover::follower_settings
make_follower_settings(const configuration::settings& configured);

/// Fills only what server/tools/from_zookeeper/takeover/leftovers.hpp needs. Keys and passwords for
/// ZooKeeper may be gone after a takeover.
[[nodiscard]] takeover::follower_settings make_review_settings(configuration::settings configured);

/// Returns the members in a zoo.cfg and its dynamic file; none if `given` is a directory.
[[nodiscard]] server_list zookeeper_members(const std::string& given);

} // namespace conclave
