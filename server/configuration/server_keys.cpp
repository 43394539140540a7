/// Declares the keys about the server itself: its files, its ensemble, and what it takes over.
#include "server/configuration/key_topics.hpp"

#include <conclave/endpoint_text.hpp>

namespace conclave::configuration {

using namespace rules;

namespace {

/// A segment of the log, and the changes between two checkpoints, stay within 64 GiB.
constexpr std::int64_t size_kib_max = std::int64_t{64} << 20;

template <std::uint16_t DefaultPort>
parsed<std::vector<endpoint>> parse_addresses(std::string_view value) {
    return parse_endpoints(value, DefaultPort);
}

key_rule::outcome check_election_algorithm(std::string_view /*key*/, std::string_view value) {
    if (value != "3") {
        return unexpected{fmt::format(
            "\"{}\" is not supported; the only election algorithm is 3", printable(value)
        )};
    }
    return {};
}

constexpr std::string_view server_lines =
    "A standalone server needs none of these settings. In an ensemble, each server's configuration "
    "file has one server line for every "
    "server:\n\nserver.1=zk1.example.org:2888:3888:participant;2181\n\nThe number after `server.` "
    "is the server id, from 0 to 255, which must also be in the file `myid` in that server's "
    "dataDir. The value consists of the address, the port for other servers, a second port that is "
    "not used, and the role. The role is participant (the default) or observer. The client port, "
    "or the client address and port, follows the semicolon. A server's own line may give "
    "secureClientPort in the same way after a second semicolon, as in ZooKeeper 3.10. The reconfig "
    "command does not change that last part. The settings group.N and weight.N work as in "
    "ZooKeeper.";

} // namespace

key_topic directory_keys(draft& into) {
    settings& values = into.values;
    std::vector<key_row> keys{
        {path("dataDir", values.data_directory).set_in_sample("conclave-data"),
         "Directory for the checkpoint, the file `myid` and, unless dataLogDir is set, the "
         "transaction log. This setting is required. A relative path starts at the working "
         "directory, and ~ is not expanded."},
        {path("dataLogDir", values.log_directory),
         "Directory for the transaction log. If unset, the log is in dataDir. Use a separate disk "
         "if other programs that write to dataDir's disk slow down the server's writes. If you add "
         "this setting later, the server moves the log at its next start."},
        {flag("pathsRelativeToFile", into.paths_are_relative_to_file),
         "Start the relative paths in this file at the file's own directory instead of the working "
         "directory, so that the directory can be moved."},
        {java_flag("datadir.autocreate", values.data_directory_autocreate),
         "Create missing directories at startup. Set it to false if dataDir is a mount point, so "
         "that the server does not start empty after a failed mount."},
        {java_flag("db.autocreate", values.database_autocreate),
         "Let a server without data bootstrap a new ensemble or run standalone. If false, such a "
         "server only joins an existing ensemble, unless a file named `initialize` exists in "
         "dataLogDir (or in dataDir if dataLogDir is unset). The server removes that file once it "
         "has data. Set this to false after the first start, to protect against a lost disk that "
         "comes back empty. If the directory contains ZooKeeper or etcd files, the server always "
         "needs the `initialize` file to start without data."},
    };
    return {"Directories", std::move(keys)};
}

key_topic storage_keys(draft& into) {
    settings& values = into.values;
    replica::checkpoint_settings& checkpoint = values.core.checkpoint;
    std::vector<key_row> keys{
        {java_number("preAllocSize", values.log_preallocation_kib, 1, size_kib_max),
         "Size in KiB that the server preallocates for each transaction log file. A smaller value "
         "saves space on tiny installations. A file has at least 4096 KiB. The server creates "
         "smaller files when the disk has little free space, and a larger file for a write that "
         "would not fit."},
        {yes_or_no("forceSync", values.force_sync),
         "Sync each write to disk before acknowledging it (yes or no). With no, a power failure "
         "can lose acknowledged writes, so use no only for data that you can recreate."},
        {java_number("fsync.warningthresholdms", values.fsync_warning_threshold, 0),
         "The server logs a warning when an fsync of the transaction log takes longer than this "
         "many milliseconds."},
        {number("logRetentionInKb", values.log_retention_kib, 0, size_kib_max),
         "Amount of transaction log in KiB that the server keeps after a checkpoint. A server that "
         "was offline catches up from this log, and needs a full snapshot if it is further behind. "
         "Backups and watch streams also read this log. The retained log uses at most half of the "
         "free disk space."},
        {number("checkpointSizeInKb", checkpoint.dirty_size_max, 64, size_kib_max, unit::kibibytes),
         "Amount of changed data in KiB that triggers a checkpoint. A checkpoint writes the "
         "changes since the previous checkpoint to the database in dataDir. This setting limits "
         "the memory that changes use and the time that a restart takes. A larger value reduces "
         "disk writes if the same znodes change often. The history of etcd keys counts up to eight "
         "times, because it gains nothing by waiting. Values above 131072 are lowered to 131072."},
        {number("checkpointIntervalMs", checkpoint.interval, 100),
         "Time in milliseconds after which the server writes a checkpoint even if little data has "
         "changed."},
        {java_number("snapCount", checkpoint.transaction_count_max, 0),
         "Number of transactions that triggers a checkpoint. The minimum is 2."},
        {number("maxRowsPerWrite", values.core.flow.write_row_count_max, 1000),
         "Maximum number of rows that one multi or Txn may read, as counted by the leader. The "
         "minimum is 1000. This setting also limits the total size of the znodes that a multi "
         "changes, to between 67 and 256 bytes per allowed row, depending on the available memory. "
         "All other writes wait while a large multi or Txn runs."},
        {number("scrubIntervalMs", values.scrub.interval, 0),
         "Time in milliseconds between the starts of two scrubs. A scrub reads the checkpoint and "
         "the log from disk, at up to 32 MiB/s, to detect corruption before it affects a client or "
         "a restart. The first scrub starts within 10 minutes of startup. With 0, scrubs run only "
         "on request."},
    };
    return {"Storage", std::move(keys)};
}

key_topic takeover_keys(draft& into) {
    takeover_options& takeover = into.values.takeover;
    std::vector<key_row> keys{
        {list("takeover.from", takeover.from, parse_addresses<usual_client_port>),
         "Client addresses of the ZooKeeper ensemble to take over, as HOST[:2181], separated by "
         "commas. A server without data continuously copies that ensemble's data. It starts to "
         "serve clients once ZooKeeper has stopped and no write is missing from the copy."},
        {list("takeover.quorum", takeover.quorum, parse_addresses<usual_quorum_port>),
         "Quorum addresses of the ZooKeeper ensemble, as HOST[:2888]. Use this setting if "
         "ZooKeeper's client ports require TLS or a login."},
        {path("takeover.files", takeover.files),
         "The zoo.cfg of a standalone ZooKeeper on this machine. The server then copies the data "
         "from ZooKeeper's files instead of over the network."},
        {list("takeover.deadServers", takeover.dead_servers, parse_server_ids),
         "Ids of ZooKeeper servers whose hosts are powered off. The takeover assumes that any "
         "other server that does not answer is still running."},
        {path("takeover.jaasFile", takeover.jaas_file),
         "JAAS file with a password or a keytab in the section QuorumLearner. Use it if "
         "ZooKeeper's servers authenticate each other with SASL."},
        {text("takeover.jaasSection", takeover.jaas_section),
         "Name of the section in takeover.jaasFile. It corresponds to ZooKeeper's "
         "quorum.auth.learner.saslLoginContext."},
        {text("takeover.servicePrincipal", takeover.service_principal),
         "The Kerberos principal of ZooKeeper's servers, as in ZooKeeper's "
         "quorum.auth.kerberos.servicePrincipal. _HOST stands for the host in the server line."},
        {flag("takeover.publicStatus", takeover.has_public_status),
         "Serve /v1/takeover without the operator token while the server copies from ZooKeeper. "
         "`conclaved switch` then needs no token, even if admin.requireAuthorization is set. The "
         "status contains no znode data."},
        {flag("takeover.sslQuorum", takeover.uses_tls),
         "With sslQuorum=true, also use TLS to connect to ZooKeeper, with the same private key and "
         "certificates. If false, the new servers use TLS only with each other."},
        {flag("takeover.verifyDigests", takeover.verifies_digests),
         "Compare the copy with ZooKeeper's digest after each transaction. Turn it off only if "
         "ZooKeeper reports mismatches too."},
        {flag("takeover.wayBack", into.values.core.keeps_way_back),
         "Give new sessions passwords that ZooKeeper accepts, so that the sessions survive a "
         "rollback with `conclaved switch-back`. Any client can compute such a password from the "
         "session id. The default is true while takeover.from, takeover.quorum or takeover.files "
         "is set. All servers must run a release that supports this setting."},
    };
    return {"Taking over a running ZooKeeper (docs/migration.md)", std::move(keys)};
}

key_topic ensemble_keys(draft& into) {
    settings& values = into.values;
    const auto add_member_line = std::bind_front(add_line, std::ref(values.members));
    const auto read_peer_type = [&into](std::string_view /*key*/, std::string_view value) {
        return store(parse_choice(value, "observer", "participant"), into.observer_is_asked);
    };
    std::vector<key_row> keys{
        {custom("server.*", add_member_line)},
        {custom("group.*", add_member_line)},
        {custom("weight.*", add_member_line)},
        {flag("declaredMembers", values.core.has_declared_members),
         "Reload the server lines when they change. The ensemble then changes its membership, one "
         "server at a time, to match the lines on a majority of the servers (docs/members.md). "
         "This setting implies bootstrapNeedsAllMembers=true and standaloneEnabled=false, and "
         "cannot be combined with reconfig."},
        {flag("bootstrapNeedsAllMembers", values.core.needs_all_members),
         "Bootstrap a new ensemble only after all listed servers have reported that they have no "
         "data and that they list the same servers. If false, a majority of empty servers "
         "bootstraps after ten seconds, even though an unreachable server may have the data."},
        {flag("standaloneEnabled", values.core.reconfiguration.standalone_enabled),
         "Run a single server in standalone mode. If false, the server is a one-member ensemble, "
         "to which you can add servers with reconfig."},
        {flag("reconfigEnabled", values.core.reconfig_enabled),
         "Allow membership changes with reconfig, by the super user or by a user with WRITE "
         "permission on /zookeeper/config. If false, you change the membership by editing the "
         "server lines on a majority of the servers."},
        {path("dynamicConfigFile", values.dynamic_configuration_file),
         "Separate file that contains the server lines, in place of the main configuration file."},
        {flag("multiAddress.enabled", values.core.reconfiguration.multi_address_enabled),
         "Allow several addresses in a server line, separated by |."},
        {number("initLimit", values.init_limit_ticks, 1).any_number(),
         "This setting has no effect, but the four-letter word `conf` shows it. ZooKeeper requires "
         "it as the time limit, in ticks, for a server to connect and copy the data."},
        {number("syncLimit", values.sync_limit_ticks, 1).any_number(),
         "This setting has no effect, but the four-letter word `conf` shows it. ZooKeeper requires "
         "it as the limit, in ticks, on a follower's lag. Use electionTimeout instead."},
        {number("electionTimeout", values.core.election_timeout, 200, 50'000),
         "Election timeout in milliseconds, from 200 to 50000. A follower abandons its leader "
         "after this long without contact, and a leader steps down after this long without a "
         "quorum. Raise it on all servers if a slow network or slow disks cause elections."},
        {number("zxidCounterLimit", values.core.zxid_counter_max, 1000, 0xf0000000),
         "Number of log entries after which the leader starts a new epoch, so that the counter in "
         "the zxid never overflows. The range is 1000 to 4026531840. Lower it only to test the "
         "epoch change."},
        {yes_or_no("leaderServes", values.core.leader_serves),
         "Let the leader serve clients (yes or no). With no, the leader closes client connections "
         "and does not answer the four-letter words about clients. This helps only with a heavy "
         "write load and five or more servers."},
        {flag("quorumListenOnAllIPs", values.quorum_listens_on_all_addresses),
         "Listen for other servers on all addresses of this machine, not only on the address in "
         "this server's own server line. Set it to true if the machine does not have that address, "
         "as with NAT, published container ports or Kubernetes services."},
        {java_number("electionPortBindRetry", values.election_port_bind_retry, 0),
         "Number of attempts, one per second, to open the port for other servers while another "
         "program is using it. After the last attempt, the server exits. 0 means no limit. If the "
         "machine does not have the address yet, or the host name does not resolve yet, the server "
         "waits indefinitely."},
        {custom("electionAlg", check_election_algorithm).by_default("3"),
         "The election algorithm. 3 is the only value."},
        {custom("peerType", read_peer_type).by_default("participant"),
         "The role of this server: participant or observer."},
    };
    return {"The ensemble", std::move(keys), server_lines};
}

} // namespace conclave::configuration
