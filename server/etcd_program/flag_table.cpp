#include "server/etcd_program/flag_table.hpp"

#include <algorithm>

namespace conclave::as_etcd {

namespace {

using enum value_kind;
using enum flag_effect;

constexpr std::string_view no_v2 = "the v2 API is not served; clients must use v3";

// clang-format off
constexpr flag_rule all_flags[] = {
    // Honoured.
    {"name", text, honoured, "name of this member; default: default"},
    {"data-dir", text, honoured, "path to the data directory; default: NAME.etcd"},
    {"wal-dir", text, honoured, "separate directory for the transaction log", "dataLogDir"},
    {"config-file", text, honoured, "YAML configuration file; if set, all other flags and environment variables are ignored"},
    {"listen-client-urls", urls, honoured, "URLs to listen on for clients; default: http://localhost:2379"},
    {"listen-client-http-urls", urls, honoured, "additional URLs to listen on for clients"},
    {"advertise-client-urls", urls, honoured, "client URLs to advertise in the member list"},
    {"listen-metrics-urls", urls, honoured, "URLs that serve only /metrics, /health, /livez and /readyz"},
    {"listen-console-url", urls, honoured, "Conclave only: URL of the web console; sign in with the token in member/admin-token in the data directory"},
    {"listen-peer-urls", urls, honoured, "URLs to listen on for peers; default: http://localhost:2380"},
    {"initial-advertise-peer-urls", urls, honoured, "peer URLs to advertise to the other members; used only at the first start"},
    {"initial-cluster", list, honoured, "all members, as NAME=URL,...; used only at the first start"},
    {"initial-cluster-state", text, honoured, "new or existing; used only at the first start"},
    {"initial-cluster-token", text, honoured, "token that distinguishes this cluster from others; used only at the first start"},
    {"bootstrap-needs-all-members", toggle, honoured, "Conclave only: bootstrap a new cluster only after all members have reported that they are empty", "bootstrapNeedsAllMembers"},
    {"force-new-cluster", toggle, honoured, "keep the data, and remove all other members from the cluster"},
    {"election-timeout", number, honoured, "milliseconds without a leader before an election; lower values are raised to 200"},
    {"heartbeat-interval", number, honoured, "milliseconds between heartbeats; values outside 10 to 100 are adjusted to that range"},
    {"cert-file", text, honoured, "TLS certificate that the server presents to clients", "ssl.keyStore.location"},
    {"key-file", text, honoured, "private key for --cert-file", "ssl.keyStore.keyLocation"},
    {"trusted-ca-file", text, honoured, "CA certificates; clients must present a certificate that one of these CAs issued", "ssl.trustStore.location"},
    {"client-cert-auth", toggle, honoured, "use the common name of the client certificate as the user name"},
    {"client-cert-allowed-hostname", list, honoured, "client certificates must be valid for one of these hosts"},
    {"client-cert-allowed-cn", list, honoured, "client certificates must have one of these common names; upstream etcd accepts this only in its configuration file"},
    {"client-crl-file", text, honoured, "certificate revocation list (CRL) for client certificates"},
    {"auto-tls", toggle, honoured, "create a self-signed certificate for client connections"},
    {"peer-cert-file", text, honoured, "TLS certificate that this member presents to peers", "ssl.quorum.keyStore.location"},
    {"peer-key-file", text, honoured, "private key for --peer-cert-file", "ssl.quorum.keyStore.keyLocation"},
    {"peer-client-cert-file", text, honoured, "separate certificate for outgoing peer connections"},
    {"peer-client-key-file", text, honoured, "private key for --peer-client-cert-file"},
    {"peer-trusted-ca-file", text, honoured, "CA certificates; peers must present a certificate that one of these CAs issued", "ssl.quorum.trustStore.location"},
    {"peer-client-cert-auth", toggle, honoured, "require a certificate from peers, even without --peer-trusted-ca-file"},
    {"peer-cert-allowed-hostname", list, honoured, "peer certificates must be valid for one of these hosts"},
    {"peer-cert-allowed-cn", list, honoured, "peer certificates must have one of these common names"},
    {"peer-crl-file", text, honoured, "certificate revocation list (CRL) for peer certificates"},
    {"peer-skip-client-san-verification", toggle, honoured, "do not verify the host in the certificate of an incoming peer connection"},
    {"peer-auto-tls", toggle, honoured, "create a self-signed certificate for peer connections, and do not verify peer certificates"},
    {"self-signed-cert-validity", number, honoured, "validity of self-signed certificates in years; default: 1"},
    {"cipher-suites", list, honoured, "TLS 1.2 cipher suites with their Go names, separated by commas"},
    {"tls-min-version", text, honoured, "minimum TLS version: TLS1.2 or TLS1.3"},
    {"tls-max-version", text, honoured, "maximum TLS version: TLS1.2 or TLS1.3"},
    {"enable-grpc-gateway", toggle, honoured, "serve calls as JSON under /v3/; default: true", {}, "true"},
    {"cors", list, honoured, "origins of web pages that may call the gateway; default: localhost", "etcd.cors"},
    {"grpc-keepalive-min-time", duration, honoured, "disconnect clients that ping more often than this; default: 5s, which is also the maximum with TLS"},
    {"grpc-keepalive-interval", duration, honoured, "idle time after which the server pings a client; default: never, or 2h if --grpc-keepalive-timeout is set"},
    {"grpc-keepalive-timeout", duration, honoured, "time to wait for the reply to a keepalive ping; default: 20s"},
    {"max-concurrent-streams", number, honoured, "maximum number of concurrent calls on one connection; default: no limit"},
    {"quota-backend-bytes", number, honoured, "maximum size of all keys and values, including history; default: 2 GiB"},
    {"max-request-bytes", number, honoured, "maximum size of a write request in bytes; default: 1572864", "etcd.maxRequestBytes"},
    {"max-txn-ops", number, honoured, "maximum number of operations in a transaction; default: 128", "etcd.maxTxnOps"},
    {"max-rows-per-write", number, honoured, "Conclave only: maximum number of rows that a transaction reads more than once; default: 1000000", "maxRowsPerWrite"},
    {"auto-compaction-mode", text, honoured, "periodic or revision", "etcd.autoCompactionMode"},
    {"auto-compaction-retention", text, honoured, "history to keep: a duration, a number of hours, or a number of revisions"},
    {"watch-progress-notify-interval", duration, honoured, "interval between progress notifications on idle watches; default: 10m"},
    {"auth-token", text, honoured, "simple or jwt; with jwt, only the ttl option is used, and tokens are not JWTs"},
    {"auth-token-ttl", number, honoured, "seconds after which an unused token expires; default: 300", "etcd.authTokenTtl"},
    {"unauthenticated-calls", list, honoured, "Conclave only: calls that need no login, such as MemberList,Compact, or none; default: the calls that etcd allowed before a takeover"},
    {"bcrypt-cost", number, honoured, "bcrypt cost of new password hashes; default: 10", "etcd.bcryptCost"},
    {"unsafe-no-fsync", toggle, honoured, "disable fsync; a power failure can then lose acknowledged writes"},
    {"corrupt-check-time", duration, honoured, "interval between scrubs, which check the disk for corruption; 0s selects the default: 24h"},
    {"compact-hash-check-enabled", toggle, honoured, "scrub at least every --compact-hash-check-time"},
    {"compact-hash-check-time", duration, honoured, "scrub interval for --compact-hash-check-enabled; values below 1h are raised to 1h; default: 1h"},
    {"initial-corrupt-check", toggle, honoured, "run a scrub at startup, while the member already serves clients"},
    {"feature-gates", list, honoured, "CompactHashCheck and InitialCorruptCheck act like the corresponding flags; other gates have no effect"},
    {"log-level", text, honoured, "debug, info, warn, error, panic or fatal"},
    {"log-format", text, honoured, "json or console"},
    {"log-outputs", list, honoured, "default, stderr, stdout or files, separated by commas"},
    {"warning-unary-request-duration", duration, honoured, "log requests that take longer than this; default: 1s"},
    {"debug", toggle, honoured, "the same as --log-level=debug"},
    {"version", toggle, honoured, "print the version"},
    {"help", toggle, honoured, "print this text"},
    {"discovery", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-srv", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-endpoints", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-token", text, honoured, "refused at the first start: use --initial-cluster"},

    // Protections and modes that this server lacks.
    {"host-whitelist", text, refused, "use TLS or a firewall instead", {}, "*"},
    {"proxy", text, refused, "run etcd's own grpc-proxy in front of this server", {}, "off"},

    // Without effect, which a client or an operator could notice.
    {"enable-v2", toggle, warned, no_v2, {}, "false"},
    {"enable-v2v3", text, warned, no_v2},
    {"enable-log-rotation", toggle, warned, "log files are not rotated; use logrotate with copytruncate", {}, "false"},
    {"logger", text, warned, "the log always uses zap's format; use --log-format=console for plain text", {}, "zap"},
    {"log-package-levels", text, warned, "the log has one level; use --log-level"},
    {"warning-apply-duration", duration, warned, "only whole requests are timed; use --warning-unary-request-duration"},
    {"enable-pprof", toggle, warned, "/debug/pprof is not served; profile with perf", {}, "false"},
    {"enable-distributed-tracing", toggle, warned, "no traces are sent; use the metrics", {}, "false"},
    {"enable-lease-checkpoint", toggle, warned, "idle leases are always checkpointed, but a restart of all members discards the checkpoints", {}, "false"},
    {"max-learners", number, warned, "a cluster accepts any number of learners"},
    {"strict-reconfig-check", toggle, warned, "a membership change that would lose the quorum is always refused; see --force-new-cluster", {}, "true"},
    {"socket-reuse-port", toggle, warned, "no other process can listen on this member's ports; stop the old process first", {}, "false"},
    {"set-member-localaddr", toggle, warned, "the routing table chooses the source address of peer connections", {}, "false"},
    {"memory-mlock", toggle, warned, "the data is not locked in memory; protect it with systemd's MemoryMin", {}, "false"},

    // Without effect: tuning of parts that this server lacks, and details of the flags above.
    {"snapshot-count", number}, {"snapshot-catchup-entries", number}, {"max-snapshots", number},
    {"max-wals", number}, {"backend-batch-limit", number}, {"compaction-batch-limit", number},
    {"bootstrap-defrag-threshold-megabytes", number}, {"distributed-tracing-sampling-rate", number},
    {"proxy-failure-wait", number}, {"proxy-refresh-interval", number},
    {"proxy-dial-timeout", number}, {"proxy-write-timeout", number}, {"proxy-read-timeout", number},
    {"backend-batch-interval", duration},
    {"raft-read-timeout", duration}, {"raft-write-timeout", duration},
    {"compaction-sleep-interval", duration}, {"downgrade-check-time", duration},
    {"discovery-dial-timeout", duration}, {"discovery-request-timeout", duration},
    {"discovery-keepalive-time", duration}, {"discovery-keepalive-timeout", duration},
    {"initial-election-tick-advance", toggle}, {"pre-vote", toggle}, {"socket-reuse-address", toggle},
    {"enable-lease-checkpoint-persist", toggle}, {"txn-mode-write-with-shared-buffer", toggle},
    {"stop-grpc-service-on-defrag", toggle},
    {"next-cluster-version-compatible", toggle}, {"discovery-insecure-transport", toggle},
    {"discovery-insecure-skip-tls-verify", toggle},
    {"metrics"}, {"log-rotation-config-json"}, {"backend-bbolt-freelist-type"}, {"v2-deprecation"},
    {"client-cert-file"}, {"client-key-file"}, {"distributed-tracing-address"},
    {"distributed-tracing-service-name"}, {"distributed-tracing-instance-id"},
    {"discovery-fallback"}, {"discovery-proxy"}, {"discovery-srv-name"}, {"discovery-cert"},
    {"discovery-key"}, {"discovery-cacert"}, {"discovery-user"}, {"discovery-password"},
};
// clang-format on

} // namespace

std::span<const flag_rule> flag_table() {
    return all_flags;
}

const flag_rule* find_flag(std::string_view name) {
    constexpr std::string_view earlier_prefix = "experimental-";
    if (name.starts_with(earlier_prefix)) {
        name.remove_prefix(earlier_prefix.size());
    }
    if (name == "h" || name == "log-output") {
        name = name == "h" ? "help" : "log-outputs";
    }
    const auto* const found = std::ranges::find(all_flags, name, &flag_rule::name);
    return found != std::ranges::end(all_flags) ? found : nullptr;
}

} // namespace conclave::as_etcd
