#include "server/etcd_program/flag_table.hpp"

#include <algorithm>

namespace conclave::as_etcd {

namespace {

using enum value_kind;
using enum flag_effect;

constexpr std::string_view no_revocation =
    "this server does not read that list; replace the certificate authority instead";
constexpr std::string_view no_names =
    "this server accepts each certificate of the trusted authority; give that authority's "
    "certificates only to those who may connect, then remove the flag";

// clang-format off
constexpr flag_rule all_flags[] = {
    // Honoured.
    {"name", text, honoured, "name of this member; default: default"},
    {"data-dir", text, honoured, "directory of the data; default: NAME.etcd"},
    {"wal-dir", text, honoured, "another directory for the log", "dataLogDir"},
    {"config-file", text, honoured, "YAML file; all other flags and variables are ignored then"},
    {"listen-client-urls", urls, honoured, "where clients connect; default: http://localhost:2379"},
    {"listen-client-http-urls", urls, honoured, "further addresses for clients"},
    {"advertise-client-urls", urls, honoured, "the client URLs in the list of members"},
    {"listen-metrics-urls", urls, honoured, "addresses for /metrics, /health, /livez and /readyz alone"},
    {"listen-peer-urls", urls, honoured, "where members connect; default: http://localhost:2380"},
    {"initial-advertise-peer-urls", urls, honoured, "where members dial this one; first start only"},
    {"initial-cluster", text, honoured, "NAME=URL,... of all members; first start only"},
    {"initial-cluster-state", text, honoured, "new or existing; first start only"},
    {"initial-cluster-token", text, honoured, "keeps clusters apart; first start only"},
    {"bootstrap-needs-all-members", toggle, honoured, "Conclave only: an empty cluster begins when all members are known to be empty", "bootstrapNeedsAllMembers"},
    {"force-new-cluster", toggle, honoured, "keep the data, and drop all other members"},
    {"election-timeout", number, honoured, "milliseconds without a leader before an election; 200 or more count"},
    {"heartbeat-interval", number, honoured, "milliseconds between heartbeats; 10 to 100 count"},
    {"cert-file", text, honoured, "certificate for clients", "ssl.keyStore.location"},
    {"key-file", text, honoured, "its private key", "ssl.keyStore.keyLocation"},
    {"trusted-ca-file", text, honoured, "clients need a certificate of these authorities", "ssl.trustStore.location"},
    {"client-cert-auth", toggle, honoured, "the common name of that certificate is the user"},
    {"auto-tls", toggle, honoured, "create a self-signed certificate for clients"},
    {"peer-cert-file", text, honoured, "certificate for members", "ssl.quorum.keyStore.location"},
    {"peer-key-file", text, honoured, "its private key", "ssl.quorum.keyStore.keyLocation"},
    {"peer-client-cert-file", text, honoured, "another certificate for dialing members"},
    {"peer-client-key-file", text, honoured, "its private key"},
    {"peer-trusted-ca-file", text, honoured, "members need a certificate of these authorities", "ssl.quorum.trustStore.location"},
    {"peer-client-cert-auth", toggle, honoured, "members need a certificate, also without that file"},
    {"peer-skip-client-san-verification", toggle, honoured, "do not check the host in the certificate of a member that dials"},
    {"peer-auto-tls", toggle, honoured, "create a self-signed certificate for members, and verify none"},
    {"self-signed-cert-validity", number, honoured, "years of a self-signed certificate; default: 1"},
    {"cipher-suites", text, honoured, "TLS 1.2 cipher suites by Go's names, separated by commas"},
    {"tls-min-version", text, honoured, "TLS1.2 or TLS1.3"},
    {"tls-max-version", text, honoured, "TLS1.2 or TLS1.3"},
    {"cors", text, honoured, "origins of web pages that may call the gateway; default: *", "etcd.cors"},
    {"quota-backend-bytes", number, honoured, "limit of the keys with their history; default: 2 GiB"},
    {"max-request-bytes", number, honoured, "limit of a write; default: 1572864", "etcd.maxRequestBytes"},
    {"max-txn-ops", number, honoured, "limit of the operations in a transaction; default: 128", "etcd.maxTxnOps"},
    {"auto-compaction-mode", text, honoured, "periodic or revision", "etcd.autoCompactionMode"},
    {"auto-compaction-retention", text, honoured, "history to keep: a duration, hours, or revisions"},
    {"watch-progress-notify-interval", duration, honoured, "default: 10m"},
    {"auth-token", text, honoured, "simple; of jwt, only ttl counts"},
    {"auth-token-ttl", number, honoured, "seconds after which an unused token expires; default: 300", "etcd.authTokenTtl"},
    {"bcrypt-cost", number, honoured, "cost of new password hashes; default: 10", "etcd.bcryptCost"},
    {"unsafe-no-fsync", toggle, honoured, "lose acknowledged writes at a power failure"},
    {"corrupt-check-time", duration, honoured, "time between two scrubs of the disk; default, also for 0s: 24h"},
    {"compact-hash-check-enabled", toggle, honoured, "scrub at least every --compact-hash-check-time"},
    {"compact-hash-check-time", duration, honoured, "1h or more counts; default: 1h"},
    {"initial-corrupt-check", toggle, honoured, "begin a scrub at the start, while the member serves"},
    {"feature-gates", text, honoured, "CompactHashCheck and InitialCorruptCheck, like those flags; others have no effect"},
    {"log-level", text, honoured, "debug, info, warn, error, panic or fatal"},
    {"log-format", text, honoured, "json or console"},
    {"log-outputs", text, honoured, "default, stderr, stdout or files, separated by commas"},
    {"debug", toggle, honoured, "the same as --log-level=debug"},
    {"enable-v2", toggle, honoured, "a warning: the v2 API is not served"},
    {"enable-log-rotation", toggle, honoured, "a warning: rotate the files with copytruncate"},
    {"version", toggle, honoured, "print the version"},
    {"help", toggle, honoured, "print this text"},
    {"discovery", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-srv", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-endpoints", text, honoured, "refused at the first start: use --initial-cluster"},
    {"discovery-token", text, honoured, "refused at the first start: use --initial-cluster"},

    // Protections and modes that this server lacks.
    {"client-crl-file", text, refused, no_revocation},
    {"peer-crl-file", text, refused, no_revocation},
    {"peer-cert-allowed-cn", text, refused, no_names},
    {"peer-cert-allowed-hostname", text, refused, no_names},
    {"client-cert-allowed-hostname", text, refused, no_names},
    {"client-cert-allowed-cn", text, refused, no_names},
    {"host-whitelist", text, refused, "use TLS or a firewall instead", {}, "*"},
    {"enable-grpc-gateway", toggle, refused, "the JSON gateway is always on, with the same logins and rights as gRPC; remove the flag if that is acceptable", {}, "true"},
    {"proxy", text, refused, "run etcd's own grpc-proxy in front of this server", {}, "off"},

    // Without effect.
    {"snapshot-count", number}, {"snapshot-catchup-entries", number}, {"max-snapshots", number},
    {"max-wals", number}, {"max-learners", number}, {"max-concurrent-streams", number},
    {"backend-batch-limit", number}, {"compaction-batch-limit", number},
    {"bootstrap-defrag-threshold-megabytes", number}, {"distributed-tracing-sampling-rate", number},
    {"proxy-failure-wait", number}, {"proxy-refresh-interval", number},
    {"proxy-dial-timeout", number}, {"proxy-write-timeout", number}, {"proxy-read-timeout", number},
    {"backend-batch-interval", duration}, {"grpc-keepalive-min-time", duration},
    {"grpc-keepalive-interval", duration}, {"grpc-keepalive-timeout", duration},
    {"raft-read-timeout", duration}, {"raft-write-timeout", duration},
    {"compaction-sleep-interval", duration}, {"downgrade-check-time", duration},
    {"warning-apply-duration", duration}, {"warning-unary-request-duration", duration},
    {"discovery-dial-timeout", duration}, {"discovery-request-timeout", duration},
    {"discovery-keepalive-time", duration}, {"discovery-keepalive-timeout", duration},
    {"initial-election-tick-advance", toggle}, {"pre-vote", toggle},
    {"strict-reconfig-check", toggle}, {"socket-reuse-port", toggle},
    {"socket-reuse-address", toggle}, {"memory-mlock", toggle}, {"enable-pprof", toggle},
    {"enable-distributed-tracing", toggle}, {"enable-lease-checkpoint", toggle},
    {"enable-lease-checkpoint-persist", toggle}, {"txn-mode-write-with-shared-buffer", toggle},
    {"stop-grpc-service-on-defrag", toggle}, {"set-member-localaddr", toggle},
    {"next-cluster-version-compatible", toggle}, {"discovery-insecure-transport", toggle},
    {"discovery-insecure-skip-tls-verify", toggle},
    {"metrics"}, {"logger"}, {"log-package-levels"},
    {"log-rotation-config-json"}, {"backend-bbolt-freelist-type"}, {"v2-deprecation"},
    {"enable-v2v3"}, {"client-cert-file"}, {"client-key-file"}, {"distributed-tracing-address"},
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
