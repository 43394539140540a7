/// Describes the folder `takeover` of a data directory (docs/formats/takeover.md). A server reads
/// it to learn whether it may start.
#pragma once

#include <conclave/server_list.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace conclave::fence {

/// Records that the clients have moved between ZooKeeper and this server.
struct takeover_record {
    bool is_switched_back = false;     ///< ZooKeeper has the data again
    std::vector<endpoint> old_servers; ///< ports on which they listen as long as they run
};

[[nodiscard]] std::string to_text(const takeover_record& record);

/// Names the files of a takeover in a data directory.
struct takeover_folder {
    std::filesystem::path data_directory;

    [[nodiscard]] std::filesystem::path path() const { return data_directory / "takeover"; }

    [[nodiscard]] std::filesystem::path copy() const { return path() / "checkpoint"; }

    [[nodiscard]] std::filesystem::path record_file() const { return path() / "record"; }

    /// The folder that a server runs on.
    [[nodiscard]] std::filesystem::path server_data() const { return data_directory / "conclave"; }

    [[nodiscard]] bool has_server_data() const;

    /// True while there is a copy of ZooKeeper's data that has not become the data of a server.
    [[nodiscard]] bool is_unfinished() const;

    /// Returns nothing before the switch.
    /// @throws std::runtime_error if the file cannot be read
    [[nodiscard]] std::optional<takeover_record> read_record() const;

    /// Decides whether a server has to follow ZooKeeper before it serves.
    /// @param is_configured  the configuration asks for a takeover
    /// @throws std::runtime_error if it may do neither
    [[nodiscard]] bool must_follow(bool is_configured) const;
};

} // namespace conclave::fence
