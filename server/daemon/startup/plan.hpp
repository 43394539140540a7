/// The one decision about how a server starts (docs/deploy.md#the-startup-plan). Both server
/// programs, `conclaved --check`, `conclaved doctor` and the operator simulator call it.
#pragma once

#include "server/core/replica/settings.hpp"
#include "server/daemon/startup/facts.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::startup {

enum class action : std::uint8_t {
    resume,    ///< continue with the own data
    bootstrap, ///< begin an empty store, unless another server has data
    wait,      ///< for a server with data, which it may help to elect
    join,      ///< copy the data of a cluster that elects its leader without this server
    import,    ///< convert the files of etcd
    follow,    ///< copy a running ZooKeeper or etcd until the switch
    force,     ///< continue with the own data, and drop the other members
    refuse,
};

/// `explain` has a sentence for each.
enum class reason : std::uint8_t {
    has_data,
    is_new,
    met_data,
    quarantined,
    no_autocreate,
    foreign_data,
    takeover_wanted,
    takeover_unreviewed,
    takeover_unfinished,
    takeover_unusable,
    takeover_lost,
    minority_copy,
    bad_import,
    conflict,
    remains,
    etcd_database,
    import_interrupted,
    existing_cluster,
    forced,
    stale_force,
    removed,
    reset,
};

/// The rules for the first election of the replica; `replica::settings` describes each field.
struct election_rules {
    bool may_found = true;
    bool may_begin_empty = true;
    bool has_met_data = false;
    bool has_all_data = true;
    bool was_new = false;
    bool bootstraps_at_once = false;
    bool forces_members = false;
    epoch epoch_floor;
    std::chrono::milliseconds empty_start_wait{};

    void apply_to(replica::settings& settings) const;

    friend bool operator==(const election_rules&, const election_rules&) = default;
};

struct plan {
    action what{};
    reason why{};
    election_rules rules;
};

/// A pure function. A caller that changes the facts, by an import, a question to the other members
/// or the recovery of the log, calls it again.
[[nodiscard]] plan plan_start(const facts& found);

[[nodiscard]] std::string_view name(action of);

/// Returns the reason for the operator, with the remedy if the server cannot serve by itself.
[[nodiscard]] std::string explain(const plan& chosen, const facts& found);

/// Returns the findings that do not prevent this start, but need the operator's attention.
[[nodiscard]] std::vector<std::string> warnings(const plan& chosen, const facts& found);

} // namespace conclave::startup
