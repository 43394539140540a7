/// Finds the ZooKeeper servers that run on this machine, and reads how they were started.
#pragma once

#include "server/configuration/properties.hpp"
#include "server/tools/preflight/process_sockets.hpp"

#include <conclave/server_list.hpp>

#include <filesystem>
#include <string>
#include <vector>

namespace conclave {

struct zookeeper_process {
    pid_t id = 0;
    std::string configuration_file; ///< as its command line names it; empty if that has a port
    bool is_file_readable = false;
    std::vector<property> lines; ///< of that file, and then of the dynamic file
    /// The options -D that concern ZooKeeper, also from Java's variables.
    std::vector<property> flags;
    std::vector<std::string> ignored_flags; ///< of settings that ZooKeeper reads only from its file
    std::vector<std::string> option_files;  ///< from which Java has read flags
    /// Files from which Java has read flags, but which this process cannot read.
    std::vector<std::string> unread_sources;
    server_list members;
    std::optional<server_id> my_id;

    /// Returns the value of a line, or else of the flag `zookeeper.KEY`, or else `otherwise`.
    [[nodiscard]] std::string setting(std::string_view key, std::string_view otherwise = {}) const;

    /// Returns the path by which this process reaches a file of ZooKeeper's, which may have another
    /// working directory and other mounts.
    [[nodiscard]] std::filesystem::path reach(const std::filesystem::path& path) const;

    /// Returns the absolute path that ZooKeeper itself would use.
    [[nodiscard]] std::filesystem::path absolute(const std::filesystem::path& path) const;

    /// Returns the ports that its configuration names for clients and for elections.
    [[nodiscard]] std::vector<std::uint16_t> configured_ports() const;

    /// Returns its listening sockets in the network of this process, so none for a container with a
    /// network of its own. Without the right to see its descriptors, the configured ports decide.
    [[nodiscard]] std::vector<endpoint> listeners() const;

    /// Returns its own server line, or the only one; else null.
    [[nodiscard]] const ensemble_server* own_line() const;

    /// Returns the listener for the port in its server line, or else for that of the setting.
    [[nodiscard]] std::optional<endpoint>
    listener_for(std::string_view port_key, const std::optional<endpoint>& of_line) const;

    /// Returns a warning if its files may not hold the settings that it runs with, or an empty
    /// text.
    [[nodiscard]] std::string warning_about_edits() const;

    /// Returns "process 7 with /etc/zookeeper/conf/zoo.cfg".
    [[nodiscard]] std::string name() const;
};

/// Returns true for the keys that ZooKeeper reads as Java flags. It ignores lines with such a key.
[[nodiscard]] bool is_name_of_flag(std::string_view key);

/// Returns none if /proc hides the processes of other users.
[[nodiscard]] std::vector<zookeeper_process> find_zookeeper_processes();

} // namespace conclave
