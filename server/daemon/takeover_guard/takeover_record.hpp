/// Describes the folder `takeover` of a data directory (docs/formats/takeover.md). A server reads
/// it to learn whether it may start.
#pragma once

#include <conclave/server_list.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace conclave::fence {

/// Says what was known about ZooKeeper when the copy became the data of a server.
enum class takeover_ending : std::uint8_t {
    unknown,   ///< it was stopped, but there is no proof; or an earlier release wrote the record
    proved,    ///< the copy has every acknowledged write
    rehearsal, ///< it could still accept writes
};

/// Records that the clients have moved between ZooKeeper and this server.
struct takeover_record {
    bool is_switched_back = false;     ///< ZooKeeper has the data again
    std::vector<endpoint> old_servers; ///< ports on which they listen as long as they run
    takeover_ending ending = takeover_ending::unknown;
    std::string source{}; ///< the addresses or files that were followed
};

/// Returns the content of the file `record`.
[[nodiscard]] std::string to_text(const takeover_record& record);

/// Returns the content of the file `ending`. It is a file of its own, because earlier releases
/// refuse a record with more lines.
[[nodiscard]] std::string ending_text(const takeover_record& record);

/// Returns the entry of the environment with which the follower tells the server that replaces it
/// in this process that it has reviewed the data directory.
[[nodiscard]] std::string review_mark();

/// Names the files of a takeover in a data directory.
struct takeover_folder {
    std::filesystem::path data_directory;

    [[nodiscard]] std::filesystem::path path() const { return data_directory / "takeover"; }

    [[nodiscard]] std::filesystem::path copy() const { return path() / "checkpoint"; }

    [[nodiscard]] std::filesystem::path record_file() const { return path() / "record"; }

    [[nodiscard]] std::filesystem::path ending_file() const { return path() / "ending"; }

    /// It moves into the server's data with the copy, so that removing this folder leaves it there.
    [[nodiscard]] std::filesystem::path minority_file() const;

    /// The folder that a server runs on.
    [[nodiscard]] std::filesystem::path server_data() const { return data_directory / "conclave"; }

    [[nodiscard]] bool has_server_data() const;

    /// True while there is a copy of ZooKeeper's data that has not become the data of a server.
    [[nodiscard]] bool is_unfinished() const;

    /// Returns nothing before the switch.
    /// @throws std::runtime_error if the file cannot be read
    [[nodiscard]] std::optional<takeover_record> read_record() const;

    /// True once the clients have moved to this server.
    /// @throws std::runtime_error if they have moved back, or the record cannot be read
    [[nodiscard]] bool is_switched() const;

    /// A copy that was finished with the logs of a minority needs an election to become whole.
    /// @return why the server `own` must not start with these members; empty if it may
    [[nodiscard]] std::string objection_to_members(const server_list& members, server_id own) const;

    /// Decides whether the follower must make sure that the data is not left from a rehearsal,
    /// before a server starts on a directory with a record.
    /// @param source  the ZooKeeper that the configuration names; empty if it names none
    [[nodiscard]] bool needs_review(const std::string& source) const;
};

} // namespace conclave::fence
