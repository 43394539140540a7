/// The commands of the shell, each with its page of the manual.
#include "client/shell/cert/command.hpp"
#include "client/shell/commands/sizes.hpp"
#include "client/shell/commands/tenants.hpp"
#include "client/shell/keys/command.hpp"
#include "client/shell/manual.hpp"

namespace conclave::shell {

using runner = outcome<>(shell&, const arguments&);

namespace commands {

runner create, get, set, remove, stat, sync;                                        // nodes.cpp
runner ls, get_all_children_number, get_ephemerals;                                 // listing.cpp
runner get_acl, set_acl, add_auth, who_am_i;                                        // access.cpp
runner set_quota, list_quota, remove_quota;                                         // quotas.cpp
runner add_watch, remove_watches, print_watches;                                    // watches.cpp
runner config, reconfig;                                                            // ensemble.cpp
runner close, connect, history, redo, quit, version, help, change_node, print_node; // session.cpp
runner completion_script;                                 // completing.cpp
runner backup, restore, mirror, doctor, import_zookeeper; // maintenance.cpp
runner delete_all;                                        // deletion.cpp
runner tree, find;                                        // tree.cpp
runner copy, move, rm;                                    // copying.cpp
runner export_subtree, import_subtree;                    // transfer.cpp
runner lock, elect;                                       // ownership.cpp
runner edit;                                              // editing.cpp
runner diff;                                              // comparing.cpp
runner watch;                                             // watching.cpp
runner status;                                            // status.cpp
runner why;                                               // why.cpp
runner scrub;                                             // scrub.cpp
runner bench;                                             // bench.cpp

} // namespace commands

namespace {

constexpr std::size_t any = any_number_of_words;
constexpr bool only_here = false; // for `manual_option::is_in_zkcli`

/// A command of zkCli.sh that needs a server.
command known(
    std::string_view name,
    std::string_view zkcli_usage,
    std::size_t words_min,
    std::size_t words_max,
    std::size_t path_count,
    runner* run
) {
    return {name, zkcli_usage, words_min, words_max, path_count, run};
}

/// A command that zkCli.sh does not have.
command
own(std::string_view name,
    std::size_t words_min,
    std::size_t words_max,
    std::size_t path_count,
    runner* run) {
    command made{name, {}, words_min, words_max, path_count, run};
    made.is_in_zkcli = false;
    return made;
}

/// Needs no session.
command local(command which) {
    which.needs_server = false;
    return which;
}

/// Needs no session, but asks more with one.
command using_session(command which) {
    which.uses_session = true;
    return local(which);
}

/// Its words after the path are another program and its arguments.
command running(command which) {
    which.runs_others = true;
    return which;
}

command paged(command which) {
    which.is_long = true;
    return which;
}

command here_by_default(command which) {
    which.path_is_optional = true;
    return which;
}

/// A command of `conclaved`.
command passed_on(std::string_view name, runner* run) {
    command made = local(own(name, 0, any, 0, run));
    made.is_passed_on = true;
    return made;
}

constexpr std::string_view add_watch_usage =
    "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is "
    "PERSISTENT_RECURSIVE";
constexpr std::string_view reconfig_usage =
    "[-s] [-v version] [[-file path] | [-members serverID=host:port1:port2;port3[,...]*]] | "
    "[-add serverId=host:port1:port2;port3[,...]]* [-remove serverId[,...]*]";

manual_section node_commands() {
    return {
        "Znodes",
        {
            {paged(here_by_default(known("ls", "[-s] [-w] [-R] path", 1, 1, 1, commands::ls))),
             "[-s] [-w] [-R] [PATH]",
             "list the children of a znode",
             {"conclave ls /", "conclave ls -s /apps"},
             {{"-s", "also show the metadata of the znode"},
              {"-w", "set a watch that reports the next change to the children"},
              {"-R", "list all descendants, one path per line"}}},
            {known("get", "[-s] [-w] [-b] [-x] path", 1, 1, 1, commands::get),
             "[-s] [-w] [-b|-x|-n] PATH",
             "show the data of a znode",
             {"conclave get /apps/web/config", "conclave get -n /apps/web/config > config.json"},
             {{"-s", "also show the metadata"},
              {"-w", "set a watch that reports the next change to the data"},
              {"-b", "show the data as base64"},
              {"-x", "show the data as a hex dump"},
              {"-n", "print only the raw bytes, without a newline"}},
             "On a terminal, data with control characters is shown as a hex dump."},
            {known("set", "[-s] [-v version] path data", 2, 2, 1, commands::set),
             "[-s] [-v VERSION] [-b] PATH DATA",
             "write the data of a znode",
             {"conclave set /apps/web/config '{\"port\": 80}'"},
             {{"-s", "show the new metadata"},
              {"-v VERSION", "write only if the znode has this version (see stat)"},
              {"-b", "DATA is base64"}}},
            {known(
                 "create", "[-s] [-e] [-c] [-t ttl] path [data] [acl]", 1, 3, 1, commands::create
             ),
             "[-p] [-s] [-e] [-c] [-t MS] PATH [DATA] [ACL]",
             "create a znode",
             {"conclave create /greeting hello",
              "conclave create -p /apps/web/config '{\"port\": 80}'",
              "conclave create /secret data digest:bob:HASH=:cdrwa"},
             {{"-p", "also create missing parents, with the ACL but without the data", only_here},
              {"-s", "sequential: the server appends a number to the name"},
              {"-e", "ephemeral: deleted when the session ends"},
              {"-c", "container: deleted after its last child was deleted"},
              {"-t MS", "time to live: deleted if it has no children and is unchanged for MS"}},
             "Without an ACL, all clients may read and change the znode. An ephemeral znode is "
             "deleted when the session ends. If you run a single command, its session ends "
             "immediately."},
            {known("delete", "[-v version] path", 1, 1, 1, commands::remove),
             "[-v VERSION] PATH",
             "delete a znode without children",
             {"conclave delete /greeting"},
             {{"-v VERSION", "delete only if the znode has this version (see stat)"}}},
            {known("stat", "[-w] path", 1, 1, 1, commands::stat),
             "[-w] PATH",
             "show the metadata of a znode",
             {"conclave stat /apps"},
             {{"-w", "set a watch that reports the next change to the znode"}}},
            {own("edit", 1, 1, 1, commands::edit),
             "PATH",
             "edit the data of a znode in $VISUAL or $EDITOR",
             {"conclave edit /apps/web/config"},
             {},
             "The data is written only if the znode has not changed in the meantime. Otherwise "
             "your text is saved in a file."},
            {known("sync", "path", 1, 1, 1, commands::sync),
             "PATH",
             "wait until the server has caught up with all committed writes",
             {"conclave sync /"}},
        }};
}

manual_section subtree_commands() {
    return {
        "Subtrees",
        {
            {paged(here_by_default(own("tree", 1, 1, 1, commands::tree))),
             "[-d] [-L DEPTH] [PATH]",
             "show a subtree",
             {"conclave tree -d -L 2 /apps"},
             {{"-d", "also show the beginning of each znode's data"},
              {"-L DEPTH", "how many levels to show"}}},
            {paged(here_by_default(own("find", 1, 1, 1, commands::find))),
             "[-name GLOB] [-text TEXT] [-size BYTES] [-empty] [-ephemeral|-persistent] "
             "[-L DEPTH] [PATH]",
             "list the znodes that match all conditions",
             {"conclave find -name 'lock-*' -ephemeral /", "conclave find -text db1.example /apps"},
             {{"-name GLOB", "the name matches: *, ?, [a-z]"},
              {"-text TEXT", "the data contains this text"},
              {"-size BYTES", "the data has at least this size"},
              {"-empty", "the znode has no children"},
              {"-ephemeral", "only ephemeral znodes"},
              {"-persistent", "only persistent znodes"},
              {"-L DEPTH", "how many levels to search"}}},
            {own("cp", 2, 2, 2, commands::copy),
             "[-r] [-f] [-plain] FROM TO",
             "copy a znode",
             {"conclave cp -r /apps/web /apps/web-old"},
             {{"-r", "also copy its descendants"},
              {"-f", "overwrite existing znodes"},
              {"-plain", "at ZooKeeper, copy without modes and sequence counters"}},
             "Copies data, ACLs, modes and sequence counters, but not ephemeral znodes. If TO "
             "exists, nothing is written."},
            {own("mv", 2, 2, 2, commands::move),
             "FROM TO",
             "move a subtree",
             {"conclave mv /apps/web-old /archive/web"},
             {},
             "Up to 1,000 znodes and 512 KiB are moved in one transaction. Larger subtrees are "
             "copied and then deleted. A znode that another client changes meanwhile stays."},
            {own("rm", 1, any, any, commands::rm),
             "[-r] [-f] PATH...",
             "delete znodes",
             {"conclave rm -r /archive/web"},
             {{"-r", "also delete their descendants"}, {"-f", "ignore missing znodes"}}},
            {known("deleteall", "path [-b batch size]", 1, 1, 1, commands::delete_all),
             "[-b COUNT] PATH",
             "delete a znode and its descendants",
             {"conclave deleteall /archive/web"},
             {{"-b COUNT", "number of znodes to delete in each transaction"}}},
            {own("diff", 1, 2, 2, commands::diff),
             "[-acl] [-with SERVERS] LEFT [RIGHT]",
             "compare two subtrees",
             {"conclave diff /apps/web /apps/web-old",
              "conclave diff -with staging1:2181 /apps/web"},
             {{"-acl", "also compare the ACLs"},
              {"-with SERVERS", "RIGHT is in another ensemble (default: the same path there)"}},
             "The exit code is 10 if the subtrees differ. Ephemeral znodes that only one side has "
             "are counted separately, and are not differences. Neither are /zookeeper/config and "
             "the usage of quotas, unless you name such a znode."},
            {own("export", 1, 2, 1, commands::export_subtree),
             "[-plain] PATH [FILE]",
             "write a subtree to a file, as JSON",
             {"conclave export /apps apps.json"},
             {{"-plain", "at ZooKeeper, export all znodes as persistent"}},
             "The file contains data, ACLs, modes and sequence counters, and is readable only by "
             "you. An existing file is replaced only after the export is complete."},
            {own("import", 2, 2, 1, commands::import_subtree),
             "[-f] [-r] [-n] [-plain] PATH FILE",
             "create the znodes of an exported file",
             {"conclave import -n /apps apps.json", "conclave import /apps apps.json"},
             {{"-f", "overwrite existing znodes"},
              {"-r", "also delete znodes that are not in the file"},
              {"-n", "dry run: check the import, but write nothing"},
              {"-plain", "at ZooKeeper, leave out what it cannot set, such as sequence counters"}},
             "The znodes are created at and below PATH. If one of them already exists, nothing is "
             "created, unless you pass -f. If FILE is -, the command reads standard input."},
            {known("getAllChildrenNumber", "path", 1, 1, 1, commands::get_all_children_number),
             "PATH",
             "count the descendants of a znode",
             {"conclave getAllChildrenNumber /apps"}},
        }};
}

manual_section key_commands() {
    return {
        "etcd keys",
        {
            {local(own("kv", 1, any, 0, keys::run)),
             "ACTION [OPTION]... [ARGUMENT]...",
             "get, put, delete and watch keys; show, undo and compact their history; manage leases",
             {"conclave kv put /config/color green",
              "conclave kv get --prefix /config/",
              "conclave kv history /config/color",
              "conclave kv undo --prefix /config/ --to-revision 41",
              "conclave kv put --lease $(conclave kv lease grant 60) /alive/web-1 up"},
             {{"--prefix", "get, del, watch, undo: all keys that begin with KEY"},
              {"--keys-only", "get: show only the keys, without values"},
              {"--count-only", "get: only the number of keys"},
              {"--raw", "get: print the raw value, without a newline"},
              {"--rev REVISION",
               "get: as of this revision; watch: from this revision on; compact: keep the history "
               "from this revision on"},
              {"--to-revision REVISION", "undo: the revision whose state is wanted"},
              {"--dry-run", "undo: only show the plan"},
              {"--yes", "undo: do not ask for confirmation"},
              {"--limit COUNT", "get, watch, history: at most this many keys or changes"},
              {"--lease ID", "put: attach the key to this lease"},
              {"--file FILE", "put: read the value from this file; - means standard input"}},
             "etcd keys are separate from znodes. The shell asks the servers for their etcd client "
             "port, unless you pass --etcd. If authentication is enabled, log in with --etcd-user "
             "NAME:PASSWORD. The exit code is 4 if the key or the lease does not exist.",
             {{"get KEY", "show a value; with --prefix, show each key followed by its value"},
              {"put KEY VALUE", "create or change a key"},
              {"del KEY", "delete a key"},
              {"watch KEY", "show changes until Ctrl-C"},
              {"history KEY", "show the last 20 changes, even if the key was deleted"},
              {"undo KEY", "write earlier values back, and delete newer keys; skip locks"},
              {"compact", "discard the history to free its space, and clear the alarm NOSPACE"},
              {"lease list", "list the ids of all leases"},
              {"lease grant SECONDS", "create a lease and show its id"},
              {"lease show ID", "show the remaining time and the keys of a lease"},
              {"lease renew ID", "reset a lease to its full time to live"},
              {"lease revoke ID", "revoke a lease and delete its keys"}}},
        }};
}

manual_section watch_commands() {
    return {
        "Watches, locks, elections",
        {
            {own("watch", 1, 1, 1, commands::watch),
             "[-r] [-n COUNT] PATH",
             "show changes of a znode until Ctrl-C",
             {"conclave watch -r /apps"},
             {{"-r", "also show changes of its descendants"},
              {"-n COUNT", "exit after this many changes"}}},
            {running(own("lock", 2, any, 1, commands::lock)),
             "[-t MS] [-id NAME] [-kazoo|-kv] PATH -- PROGRAM [ARGUMENT]...",
             "run a program while holding a lock",
             {"conclave lock -t 0 /locks/backup -- backup.sh --full",
              "conclave lock -kv deploy -- deploy.sh"},
             {{"-t MS", "wait at most this long for the lock; 0: do not wait"},
              {"-id NAME", "the name that others see as the holder"},
              {"-kazoo", "name the znodes as kazoo does, instead of as Curator does"},
              {"-kv", "PATH is the name of an etcd lock, as for etcdctl lock"}},
             "The command exits with the program's exit code, or with 5 if another program holds "
             "the lock. The program gets a fencing token in $CONCLAVE_FENCING_TOKEN_DECIMAL, and "
             "in hexadecimal in $CONCLAVE_FENCING_TOKEN. Before the lock can be lost, the program "
             "and all its child processes get SIGTERM, and later SIGKILL."},
            {running(own("elect", 2, any, 1, commands::elect)),
             "[-id NAME] [-latch|-kazoo|-kv] PATH -- PROGRAM [ARGUMENT]...",
             "run a program while leading an election",
             {"conclave elect /scheduler -- scheduler --config scheduler.json"},
             {{"-id NAME", "the name that others see as the leader"},
              {"-latch", "join a LeaderLatch of Curator, instead of a LeaderSelector"},
              {"-kazoo", "name the znodes as kazoo does, instead of as Curator does"},
              {"-kv", "PATH is the name of an etcd election, as for etcdctl elect"}}},
            {known("addWatch", add_watch_usage, 1, 1, 1, commands::add_watch),
             "[-m MODE] PATH",
             "report changes at the prompt while you work",
             {"conclave addWatch /apps"},
             {{"-m MODE",
               "PERSISTENT: the znode and its children; PERSISTENT_RECURSIVE (default): "
               "the znode and all descendants"}},
             "The watch ends with the session, so it is useful only in the interactive shell. On "
             "the command line, use watch instead."},
            {known("removewatches", "path [-c|-d|-a] [-l]", 1, 1, 1, commands::remove_watches),
             "[-c|-d|-p|-r|-a] [-l] PATH",
             "remove watches of a znode",
             {"conclave removewatches /apps"},
             {{"-c", "remove child watches"},
              {"-d", "remove data watches"},
              {"-p", "remove persistent watches"},
              {"-r", "remove persistent recursive watches"},
              {"-a", "remove all watches (default)"},
              {"-l", "remove the watches locally even if no server is reachable"}}},
            {local(known("printwatches", "on|off", 0, 1, 0, commands::print_watches)),
             "[on|off]",
             "show whether watch events are printed, or change it",
             {"conclave printwatches off"}},
        }};
}

manual_section access_commands() {
    return {
        "Access and quotas",
        {
            {using_session(own("cert", 1, 2, 0, cert::run)),
             "ACTION [NAME|FILE] [--znodes PATH]... [--keys PREFIX]... [--tenant NAME] [--days "
             "DAYS]",
             "issue, renew, revoke and list certificates, and grant rights to them",
             {"conclave cert issue billing --znodes /billing --keys /billing/",
              "conclave cert issue red-app --tenant red",
              "conclave cert renew billing",
              "conclave cert revoke billing",
              "conclave cert list"},
             {{"--znodes PATH", "issue: grant this znode and its descendants; may be repeated"},
              {"--keys PREFIX", "issue: grant the etcd keys with this prefix; may be repeated"},
              {"--tenant NAME", "the certificate belongs to this tenant, and reaches all of it"},
              {"--days DAYS", "issue, renew: how long a new certificate is valid. Default: 825"}},
             "The command needs the folder of conclaved init, which the profile or --cluster "
             "names. "
             "If you repeat issue, the application keeps its certificate, and each of --znodes and "
             "--keys that you give replaces its earlier values. An argument is a FILE if it has a "
             "slash, or ends with .crt or .pem.",
             {{"issue NAME", "create the credential of an application, and set its rights"},
              {"issue FILE", "set the rights of a certificate from your own CA"},
              {"renew NAME", "create a new key and certificate for an application, a host or root"},
              {"revoke NAME", "revoke all certificates of a name, and remove its rights"},
              {"revoke FILE", "revoke only this certificate"},
              {"list", "show all certificates with their expiry dates and rights"}}},
            {using_session(own("tenant", 1, any, 0, commands::tenant)),
             "ACTION [NAME] [SOURCE]... [OPTION]...",
             "create, change, list, load and delete tenants",
             {"conclave tenant create red --bytes 2G --write-rate 500",
              "conclave tenant set red --write-rate default",
              "conclave tenant list",
              "conclave tenant load red /var/lib/zookeeper etcd-snapshot.db",
              "conclave tenant delete red"},
             {{"--bytes SIZE", "size of its znodes and keys, with the history. Default: 2G"},
              {"--write-rate COUNT", "writes per second, in the whole cluster"},
              {"--read-rate COUNT", "reads per second, at each server"},
              {"--byte-rate SIZE", "bytes of requests and answers per second, at each server"},
              {"--connections COUNT", "connections to each server. Default: 10000"},
              {"--watches COUNT", "watches at each server. Default: 1000000"},
              {"--min-session-timeout TIME", "in place of minSessionTimeout"},
              {"--max-session-timeout TIME", "in place of maxSessionTimeout"},
              {"--auto-compaction TIME", "how long the history of keys is kept; 0: forever"},
              {"--replace", "load: replace all znodes and keys that the tenant has"},
              {"--dry-run", "load: read and verify the sources, and change nothing"},
              {"--to-time TIME", "load: the state of the backup at this time, in UTC"},
              {"--to-zxid ZXID", "load: the state of the backup at this zxid"},
              {"--snapshot-only", "load: read the snapshot of ZooKeeper or etcd without its log"},
              {"--from TENANT", "load: this tenant of the backup"},
              {"--yes", "delete: do not ask for confirmation"}},
             "The command needs the operator token. The value default removes a limit that you "
             "have set. With the folder of conclaved init, delete also revokes the certificates of "
             "the tenant.",
             {{"create NAME", "create an empty tenant"},
              {"set NAME", "change some of its limits"},
              {"list", "show the usage and the limits of all tenants"},
              {"load NAME SOURCE...",
               "fill a tenant from a stopped ZooKeeper or etcd, or a backup"},
              {"delete NAME", "delete a tenant with all its data"}}},
            {known("getAcl", "[-s] path", 1, 1, 1, commands::get_acl),
             "[-s] PATH",
             "show the access control list (ACL) of a znode",
             {"conclave getAcl /secret"},
             {{"-s", "also show the metadata"}}},
            {known("setAcl", "[-s] [-v version] [-R] path acl", 2, 2, 1, commands::set_acl),
             "[-s] [-v VERSION] [-R] PATH ACL",
             "set the access control list (ACL) of a znode",
             {"conclave setAcl /secret auth::cdrwa,world:anyone:r"},
             {{"-s", "show the new metadata"},
              {"-v VERSION", "only if the ACL has this version"},
              {"-R", "also set the ACL of all descendants"}},
             "ACL is SCHEME:ID:PERMISSIONS,... with the permissions create, delete, read, write "
             "and admin: cdrwa."},
            {known("addauth", "scheme auth", 1, 2, 0, commands::add_auth),
             "SCHEME CREDENTIALS",
             "authenticate the session",
             {"conclave addauth digest bob:secret"},
             {},
             "For single commands, use the option --auth."},
            {known("whoami", "", 0, 0, 0, commands::who_am_i),
             "",
             "show the identities of this session",
             {"conclave whoami"}},
            {known("listquota", "path", 1, 1, 1, commands::list_quota),
             "[-kv] PATH",
             "show the quota of a znode and its usage",
             {"conclave listquota /apps"},
             {{"-kv", "PATH is an etcd key prefix", only_here}}},
            {known("setquota", "-n|-b|-N|-B val path", 1, 1, 1, commands::set_quota),
             "[-kv] LIMIT... PATH",
             "set a quota or a rate limit on a subtree or key prefix",
             {"conclave setquota -n 10000 /apps",
              "conclave setquota -readRate 500 -writeRate 50 /apps/batch",
              "conclave setquota -kv -writeRate 100 /registry/events/"},
             {{"-n COUNT", "warn above this number of znodes"},
              {"-b BYTES", "warn above this number of bytes"},
              {"-N COUNT", "with enforceQuota=true, refuse writes above this number of znodes"},
              {"-B BYTES", "with enforceQuota=true, refuse writes above this number of bytes"},
              {"-readRate N", "delay reads above N per second", only_here},
              {"-writeRate N", "delay writes above N per second", only_here},
              {"-byteRate N",
               "delay requests above N bytes per second, including replies",
               only_here},
              {"-watchLimit N", "warn above N watches; with enforceQuota, refuse more", only_here},
              {"-kv", "PATH is an etcd key prefix", only_here}},
             "Each server enforces rate limits and watch limits separately. A rate limit delays "
             "requests instead of rejecting them."},
            {known("delquota", "[-n|-b|-N|-B] path", 1, 1, 1, commands::remove_quota),
             "[-kv] [LIMIT]... PATH",
             "remove a quota, or one of its limits",
             {"conclave delquota /apps"},
             {{"-n", "the limit of setquota -n"},
              {"-b", "the limit of setquota -b"},
              {"-N", "the limit of setquota -N"},
              {"-B", "the limit of setquota -B"},
              {"-readRate", "the limit of setquota -readRate", only_here},
              {"-writeRate", "the limit of setquota -writeRate", only_here},
              {"-byteRate", "the limit of setquota -byteRate", only_here},
              {"-watchLimit", "the limit of setquota -watchLimit", only_here},
              {"-kv", "PATH is an etcd key prefix", only_here}}},
        }};
}

manual_section ensemble_commands() {
    return {
        "Ensemble",
        {
            {using_session(own("status", 0, 0, 0, commands::status)),
             "[-voters IDS [-t MS]]",
             "show the status of each server in the ensemble",
             {"conclave status", "conclave status -voters 1,4,5 -t 60000"},
             {{"-voters IDS", "instead, wait until exactly these servers vote and are in sync"},
              {"-t MS", "wait at most this long; 0: check once. Default: 300000"}},
             "The exit code is 3 if any server is not serving requests. With -voters, the exit "
             "code is 0 once it is safe to stop the other servers. After the timeout it is 1, or 3 "
             "if no server has answered."},
            {local(own("why", 1, 2, 0, commands::why)),
             "[-a HOST:PORT] [-k FILE] no-leader|sessions|session ID|leases|lock [-kv] "
             "PATH|slow|disk|full",
             "explain a missing leader, lost sessions, a lock, slowness, or a full store",
             {"conclave why no-leader", "conclave why lock /locks/backup"},
             {{"-a HOST:PORT", "the admin endpoint, if the servers do not report it"},
              {"-k FILE", "a file whose first line is the operator token"},
              {"-kv", "lock: PATH is the name of an etcd lock or election"}},
             "no-leader explains why there is no leader. sessions explains why sessions expired, "
             "and session ID shows what happened to one session. lock PATH shows who holds a lock "
             "and who is waiting for it. slow shows the latest slow requests and the clients that "
             "use the most server time. disk shows how long the servers wait for their disks. "
             "leases shows which etcd leases expired, and their keys. full shows what fills the "
             "quotas, and how to free space."},
            {local(own("du", 0, 1, 0, commands::disk_usage)),
             "[-d DEPTH] [-n COUNT] [PATH | -kv [PREFIX]]",
             "show the largest subtrees and prefixes of keys",
             {"conclave du", "conclave du -kv /registry/"},
             {{"-d DEPTH", "how many levels to look at. Default: 3"},
              {"-n COUNT", "how many to show of each kind. Default: 10"},
              {"-kv", "show keys only"}},
             "The server reads all of them for this. The history of keys is shown apart from their "
             "live bytes, because only kv compact frees it."},
            {local(own("scrub", 0, 0, 0, commands::scrub)),
             "[-a HOST:PORT] [-k FILE]",
             "check the disk of a running server for corruption",
             {"conclave --server zk2 scrub"},
             {{"-a HOST:PORT", "the admin endpoint, if the servers do not report it"},
              {"-k FILE", "a file whose first line is the operator token"}},
             "The command scrubs the first server that reports its admin endpoint, and waits for "
             "the result. The exit code is 1 if the scrub finds corruption or cannot check all "
             "data. If you press Ctrl-C, the server continues the scrub."},
            {known("config", "[-c] [-w] [-s]", 0, 0, 0, commands::config),
             "[-c] [-w] [-s]",
             "show the members of the ensemble",
             {"conclave config"},
             {{"-c", "only the version and the addresses for clients"},
              {"-w", "set a watch that reports the next membership change"},
              {"-s", "also show the metadata"}}},
            {known("reconfig", reconfig_usage, 0, 0, 0, commands::reconfig),
             "[-s] [-v VERSION] [-add SERVER]... [-remove ID]... | -members SERVERS | -file FILE",
             "change the members of the ensemble",
             {"conclave reconfig -add 'server.4=zk4:2888:3888;2181'"},
             {{"-add SERVER", "add a server, or change its addresses"},
              {"-remove ID", "remove a server"},
              {"-members SERVERS", "replace the whole list"},
              {"-file FILE", "replace the list with the server lines of a configuration file"},
              {"-v VERSION", "only if the configuration has this version (see config)"},
              {"-s", "also show the metadata"}},
             "SERVER has the form server.ID=HOST:PORT:PORT;CLIENTPORT."},
            {own("bench", 0, 1, 1, commands::bench),
             "[-n COUNT] [-c COUNT] [-s BYTES] [PATH]",
             "measure create, set, get and delete below a znode",
             {"conclave bench -n 10000 /"},
             {{"-n COUNT", "requests of each kind"},
              {"-c COUNT", "concurrent requests"},
              {"-s BYTES", "size of the data"}},
             "The znodes are deleted afterwards."},
        }};
}

manual_section maintenance_commands() {
    return {
        "Backups and data directories",
        {
            {passed_on("backup", commands::backup),
             "[OPTION]... DIRECTORY",
             "back up a running ensemble",
             {"conclave backup /var/backups/conclave"},
             {},
             "Runs conclaved backup, and tells it where the ensemble is. conclave backup --help "
             "lists the options."},
            {passed_on("restore", commands::restore),
             "[OPTION]... BACKUP [DATADIR]",
             "create data directories from a backup",
             {"conclave restore /backup/conclave /var/lib/conclave"},
             {},
             "Runs conclaved restore. conclave restore --help lists the options."},
            {passed_on("doctor", commands::doctor),
             "[OPTION]... DIRECTORY...",
             "check the data directory of a stopped server",
             {"conclave doctor /var/lib/conclave"},
             {},
             "Runs conclaved doctor. conclave doctor --help lists the options."},
            {passed_on("mirror", commands::mirror),
             "[OPTION]... ENDPOINTS DIRECTORY",
             "copy a running etcd into a data directory",
             {"conclave mirror etcd1:2379 /var/lib/conclave"},
             {},
             "Runs conclaved mirror. conclave mirror --help lists the options."},
            {passed_on("import-zookeeper", commands::import_zookeeper),
             "[OPTION]... DIRECTORY...",
             "create a data directory from a ZooKeeper server's files",
             {"conclave import-zookeeper /var/lib/zookeeper /var/lib/conclave"},
             {},
             "Runs conclaved import. conclave import-zookeeper --help lists the options."},
        }};
}

manual_section shell_commands() {
    return {
        "This shell",
        {
            {paged(local(own("help", 0, 1, 0, commands::help))),
             "[COMMAND]",
             "list the commands, or explain one",
             {"conclave help create"},
             {},
             "COMMAND --help does the same."},
            {own("cd", 0, 1, 1, commands::change_node),
             "[PATH]",
             "change the current znode, at which relative paths start",
             {"conclave cd /apps"},
             {},
             "cd .. goes to the parent. cd without a path goes to the root."},
            {local(own("pwd", 0, 0, 0, commands::print_node)),
             "",
             "show the current znode",
             {"conclave pwd"}},
            {local(known("connect", "host:port", 0, 1, 0, commands::connect)),
             "[HOST:PORT,...]",
             "open a new session, with the same servers or with others",
             {"conclave connect zk2:2181"}},
            {local(known("close", "", 0, 0, 0, commands::close)),
             "",
             "close the session",
             {"conclave close"}},
            {known("getEphemerals", "path", 0, 1, 1, commands::get_ephemerals),
             "[PATH]",
             "list the ephemeral znodes of this session, at or below a path",
             {"conclave getEphemerals /locks"}},
            {local(known("history", "", 0, 0, 0, commands::history)),
             "",
             "list the last commands",
             {"conclave history"}},
            {local(known("redo", "cmdno", 1, 1, 0, commands::redo)),
             "NUMBER",
             "repeat a command of the history",
             {"conclave redo 3"}},
            {local(own("completion", 1, 1, 0, commands::completion_script)),
             "bash|zsh|fish",
             "print the completion script for a shell",
             {"source <(conclave completion bash)",
              "conclave completion zsh > \"${fpath[1]}/_conclave\"",
              "conclave completion fish > ~/.config/fish/completions/conclave.fish"},
             {},
             "It completes commands, options, named ensembles and the paths of znodes."},
            {local(known("version", "", 0, 0, 0, commands::version)),
             "",
             "show the version of this program",
             {"conclave version"}},
            {local(known("quit", "", 0, 0, 0, commands::quit)),
             "",
             "close the session and leave the shell",
             {"conclave quit"},
             {},
             "exit, \\q and Ctrl-D do the same."},
        }};
}

/// A command accepts the options that its page explains: "-v VERSION" makes the rule "v:".
std::vector<manual_section> with_option_rules(std::vector<manual_section> sections) {
    for (manual_section& section : sections) {
        for (manual_page& page : section.pages) {
            for (const manual_option& each : page.options) {
                const std::size_t space = each.name.find(' ');
                std::string& rules = each.is_in_zkcli ? page.what.options : page.what.own_options;
                rules += rules.empty() ? "" : " ";
                rules += each.name.substr(1, space - 1);
                rules += space == std::string_view::npos ? "" : ":";
            }
        }
    }
    return sections;
}

} // namespace

std::span<const manual_section> manual() {
    static const std::vector<manual_section> sections = with_option_rules(
        {node_commands(),
         subtree_commands(),
         key_commands(),
         watch_commands(),
         access_commands(),
         ensemble_commands(),
         maintenance_commands(),
         shell_commands()}
    );
    return sections;
}

} // namespace conclave::shell
