/// Describes which ZooKeeper a takeover follows, and the server that replaces it.
#pragma once

#include "server/daemon/takeover_guard/takeover_record.hpp"
#include "server/system/tls/trust_summary.hpp"
#include "server/tools/from_zookeeper/takeover/findings.hpp"
#include "server/tools/maintenance/data_place.hpp"

#include <conclave/sasl.hpp>
#include <conclave/server_list.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

namespace conclave::tls {
class dialing_keys;
}

namespace conclave::takeover {

/// How this process introduces itself on the ports between ZooKeeper's servers.
struct credentials {
    /// Must be above all server ids: the leader would count acknowledgements under the id of a
    /// voter.
    std::int64_t observer_id = 0;
    std::shared_ptr<tls::dialing_keys> keys; ///< null without TLS
    bool verifies_host_name = true;
    std::string user; ///< for messages
    /// Begins a SASL login at that host. Empty without SASL. Any thread may call it.
    std::function<std::unique_ptr<sasl::exchange>(const std::string& host)> begin_login;
};

struct source_settings {
    std::string name; ///< see `fence::takeover_record::source`
    std::vector<endpoint> client_addresses;
    std::vector<endpoint> quorum_addresses; ///< if empty, they are read from /zookeeper/config
    std::optional<maintenance::data_place> files; ///< of a standalone server on this machine
    credentials own;
    std::set<server_id> dead_servers; ///< they count as stopped although their hosts do not answer
    bool verifies_digests = true;
};

/// Holds the state of the new server's TLS files.
struct key_facts {
    findings found;
    tls::trust_summary of_peers; ///< empty without TLS between the servers
};

/// Says which parts of a Kerberos principal are left out of the id in an ACL.
struct principal_rules {
    bool removes_host = false;
    bool removes_realm = false;
};

/// Holds what the configuration of the new server says.
struct new_server {
    server_id id;
    server_list members;              ///< empty for a standalone server
    std::optional<bool> has_peer_tls; ///< nothing if it accepts servers with and without
    std::vector<endpoint> listeners;
    std::vector<endpoint> secure_listeners;
    bool has_default_address = false;        ///< nothing sets the address of `listeners`
    bool has_default_secure_address = false; ///< the same for `secure_listeners`
    std::set<std::string> acl_schemes;       ///< for which its clients can authenticate
    std::int64_t request_size_max = 0;
    bool has_ttl_nodes = false;
    bool skips_acls = false;
    bool enforces_quotas = false;
    std::size_t digest_size = 0;               ///< of the hash in an id of the scheme digest
    std::optional<principal_rules> principals; ///< set if clients log in with Kerberos
};

struct follower_settings {
    source_settings source;
    fence::takeover_folder folder;
    std::filesystem::path log_directory; ///< the dataLogDir of the new server
    std::int64_t log_size = 0;           ///< bytes that its first start allocates there
    findings of_configuration;           ///< about its keys and ports
    /// Reads the files again if they have changed. Empty without a configuration file.
    std::function<const key_facts&()> review_keys;
    std::optional<new_server> server; ///< unknown if the operator has named only a directory
    /// The follower waits for a ZooKeeper that it cannot reach, and finishes without a command once
    /// ZooKeeper is stopped.
    bool is_automatic = false;
    bool discards_copy = false; ///< of an earlier run
};

/// Holds what the operator has said with `--finish`.
struct finish_order {
    std::vector<maintenance::data_place> old_data; ///< of stopped ZooKeeper servers
    bool is_forced = false;                        ///< finish without a proof
};

} // namespace conclave::takeover
