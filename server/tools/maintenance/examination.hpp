/// Verifies a data directory without a server, and without changing it (`conclaved doctor`).
#pragma once

#include "server/disk/log/file_system.hpp"
#include "server/tools/maintenance/checkpoint_examination.hpp"
#include "server/tools/maintenance/data_place.hpp"
#include "server/tools/maintenance/log_examination.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace conclave::maintenance {

enum class severity {
    note,       ///< for information; no action is needed
    warning,    ///< the server starts; the operator should check it
    unverified, ///< the environment has prevented a check, which says nothing about the data
    damage,     ///< the server does not start with this data, or sets it aside
};

[[nodiscard]] std::string_view name(severity of);

struct finding {
    severity level{};
    std::string what;
    std::string advice; ///< may be empty
};

/// The startup plan that a server would follow in the directory.
struct planned_start {
    std::string action;
    std::string reason;
};

struct directory_report {
    std::string path; ///< of the folder "conclave" in the data directory
    std::string log_path;
    bool is_in_use = false;
    std::string in_use_by; ///< pid from the lock file; may be empty
    std::optional<std::uint32_t> format_version;
    std::string cluster; ///< hexadecimal, empty without identity
    std::string storage;
    std::optional<checkpoint_facts> checkpoint;
    std::string checkpoint_path; ///< the one that the next start uses; empty without one
    std::optional<log_facts> log;
    std::vector<std::string> set_aside; ///< names with ".damaged-N"
    std::optional<std::string> rebuild_note;
    bool has_zookeeper_data = false;
    std::vector<finding> findings;
    std::optional<planned_start> start; ///< added by the caller, which knows the configuration

    void add(severity level, std::string what, std::string advice = {});

    [[nodiscard]] bool has(severity level) const;

    /// The checks found no damage, and none of them has failed.
    [[nodiscard]] bool is_usable() const {
        return !has(severity::damage) && !has(severity::unverified);
    }
};

/// Examines everything in a data directory.
/// @return nothing if the data directory has no readable folder "conclave"
[[nodiscard]] std::optional<directory_report>
examine(txnlog::file_system& files, const data_place& where);

/// For people.
[[nodiscard]] std::string to_text(const directory_report& report);

/// For programs (docs/repair.md).
[[nodiscard]] std::string to_json(const directory_report& report);

} // namespace conclave::maintenance
