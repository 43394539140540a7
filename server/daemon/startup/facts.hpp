/// Everything that decides how a server starts, as plain values.
///
/// A finding that needs paths in its message is a string: a sentence for the operator with the
/// remedy, or empty if nothing was found.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>
#include <string>

namespace conclave::startup {

/// The request of the configuration file or the flags.
struct request {
    bool is_ensemble = false;       ///< the server has a port for other servers
    bool has_peers = false;         ///< it lists other servers
    bool may_autocreate = true;     ///< db.autocreate
    bool needs_all_members = false; ///< bootstrapNeedsAllMembers
    bool follows = false;           ///< takeover.from, or `etcd follow`
};

/// The folder `conclave`.
struct store_facts {
    std::string path;
    bool exists = false;
    /// The log or the checkpoint has an entry. Only a recovery can tell, so this equals `exists`
    /// until then. It changes the action of a plan, but never its rules.
    bool has_history = false;
    bool has_initialize_file = false; ///< the operator allows an empty store
    bool was_quarantined = false;     ///< damaged data were set aside, and not yet replaced
    bool is_incomplete = false;       ///< the server has not yet caught up for the first time
    bool has_met_data = false;        ///< while it was empty, it met a server with data
};

enum class takeover_state : std::uint8_t {
    none,
    copying,    ///< there is a copy of the old system, and the switch is not complete
    unreviewed, ///< switched, but the data may be left from a rehearsal
    switched,   ///< for the program `etcd`: by this process
};

/// The traces of a migration from ZooKeeper or etcd.
struct migration_facts {
    takeover_state takeover = takeover_state::none;
    std::string unusable_takeover;  ///< its record is damaged, or it was switched back
    std::string minority_copy;      ///< the copy was finished with the logs of a minority
    std::string minority_objection; ///< and the listed servers cannot complete it
    std::string bad_import;         ///< it is unfinished, or older than its source
    std::string stray_source;       ///< the source ran again while this server was in service
    std::string foreign_data;       ///< files of ZooKeeper or etcd lie in the data directory
};

enum class membership : std::uint8_t {
    unknown,   ///< the flags and the other members must tell who this member is
    founder,   ///< they were asked, and know no running cluster
    settled,   ///< the member record decides
    importing, ///< an import was interrupted
    forcing,   ///< --force-new-cluster has not yet reached the log
    removed,
};

/// The flags and files of the program `etcd`.
struct member_facts {
    bool joins = false;         ///< --initial-cluster-state=existing
    bool forces = false;        ///< --force-new-cluster
    bool is_advertised = false; ///< --initial-advertise-peer-urls
    epoch clock_epoch;          ///< higher than any epoch that dropped members can have reached

    membership state = membership::unknown;
    bool has_seen_election = false; ///< its cluster has had a leader
    bool has_etcd_database = false; ///< in `member/snap/db`
    bool was_reset = false;         ///< `member` was deleted beside the data of release 0.3.0
    std::string conflict;           ///< the files contradict each other
    std::string remains;            ///< the store is missing, but other files show that it existed
    std::string force_mark; ///< the mark of a forced start, if other members have joined since
};

struct facts {
    std::string data_directory;
    request asked;
    store_facts store;
    migration_facts migration;
    std::optional<member_facts> member; ///< nothing for `conclaved`
};

} // namespace conclave::startup
