/// Declares ZooKeeper's keys that this server does not honour, each with the reason.
#include "server/configuration/key_topics.hpp"

namespace conclave::configuration {

namespace {

constexpr std::string_view between_servers =
    "it tunes ZooKeeper's protocol between servers, and this server has its own";
constexpr std::string_view java_virtual_machine = "it configures the Java virtual machine";
constexpr std::string_view network_threads =
    "it tunes the threads of the Java server; use ioThreads to set this server's network threads";
constexpr std::string_view request_pipeline =
    "it tunes ZooKeeper's pipeline of threads; this server executes requests on one thread";
constexpr std::string_view group_commit =
    "one fsync of the log covers all writes that arrived during the previous fsync";
constexpr std::string_view log_retention =
    "servers that lag catch up from the log; logRetentionInKb sets its size";
constexpr std::string_view response_cache = "this server has no cache of responses";
constexpr std::string_view snapshot_files =
    "it configures snapshot files, and this server writes checkpoints to a database";
constexpr std::string_view log_files =
    "the log is purged after each checkpoint; preAllocSize and logRetentionInKb set its size";
constexpr std::string_view frame_bounds =
    "jute.maxbuffer limits a request with all its strings and buffers";
constexpr std::string_view zookeeper_files = "data of ZooKeeper 3.5.3 is not read";
constexpr std::string_view always_digest = "the digest of the tree is always computed";
constexpr std::string_view watch_tables = "this server has only one watch manager";
constexpr std::string_view metrics_at_once = "metrics are updated directly, without a queue";
constexpr std::string_view local_sessions = "all sessions are global here";
constexpr std::string_view no_ocsp =
    "this release has no OCSP, so a revoked certificate would be accepted; remove this line and "
    "use revocation lists in the trust store (ssl.crl, ssl.quorum.crl)";
constexpr std::string_view no_java_classes =
    "this server cannot load Java classes, so it would accept certificates that the class rejects; "
    "remove this line, and let the trust store decide";
constexpr std::string_view no_reverse_lookup =
    "certificates are checked without reverse DNS lookups";
constexpr std::string_view no_sasl_between_servers =
    "SASL is for clients only, so any server could join without authentication; remove the "
    "quorum.auth lines and set sslQuorum=true: servers then authenticate each other by "
    "certificates";
constexpr std::string_view no_stale_checks = "the server never drops requests as stale";

key_row ignored(std::string name, std::string_view reason, std::string_view neutral = {}) {
    return {{std::move(name), support::without_meaning, reason, neutral}};
}

key_row missing(std::string name, std::string_view reason, std::string_view neutral = {}) {
    return {{std::move(name), support::not_yet, reason, neutral}};
}

key_row refused(std::string name, std::string_view reason, std::string_view neutral) {
    return {{std::move(name), support::refused, reason, neutral}};
}

} // namespace

std::vector<key_row> unused_keys() {
    return {
        // Limits of requests.
        ignored("jute.maxbuffer.extrasize", frame_bounds),
        missing("throttled_op_wait_time", no_stale_checks, "0"),
        missing(
            "largeRequestMaxBytes",
            "jute.maxbuffer is the only limit for the size of a request",
            "104857600"
        ),
        missing(
            "largeRequestThreshold",
            "jute.maxbuffer is the only limit for the size of a request",
            "-1"
        ),
        ignored("request_throttle_stall_time", request_pipeline, "100"),
        missing("request_throttle_drop_stale", no_stale_checks, "false"),
        missing("request_stale_latency_check", no_stale_checks, "false"),
        ignored("request_stale_connection_check", no_stale_checks),
        ignored("request_throttler.shutdownTimeout", request_pipeline),

        // Storage.
        ignored("txnLogSizeLimitInKb", log_files),
        ignored("snapSizeLimitInKb", snapshot_files),
        ignored("autopurge.snapRetainCount", snapshot_files),
        ignored("autopurge.purgeInterval", log_files),
        ignored("flushDelay", group_commit, "0"),
        ignored("maxWriteQueuePollTime", group_commit),
        ignored("maxBatchSize", group_commit, "1000"),
        ignored("commitLogCount", log_retention, "500"),
        ignored("maxResponseCacheSize", response_cache, "400"),
        ignored("maxGetChildrenResponseCacheSize", response_cache, "400"),
        ignored("snapshot.compression.method", snapshot_files),
        ignored("snapshot.trust.empty", snapshot_files, "false"),
        ignored("serializeLastProcessedZxid.enabled", snapshot_files, "true"),

        // The tree.
        ignored("emulate353TTLNodes", zookeeper_files, "false"),
        ignored("digest.enabled", always_digest, "true"),
        ignored("closeSessionTxn.enabled", "a session is always closed by one transaction", "true"),
        ignored("watchManagerName", watch_tables),
        ignored("watcherCleanThreadsNum", watch_tables),
        ignored("watcherCleanThreshold", watch_tables),
        ignored("watcherCleanIntervalInSeconds", watch_tables),
        ignored("maxInProcessingDeadWatchers", watch_tables),
        ignored("bitHashCacheSize", watch_tables),
        ignored("localSessionsEnabled", local_sessions, "false"),
        ignored("localSessionsUpgradingEnabled", local_sessions, "false"),

        // Settings of earlier releases.
        ignored("tornTail", "the server truncates only a write that evidently was never completed"),

        // Authentication.
        ignored("enableEagerACLCheck", "the ACL of every write is checked before it is proposed"),
        missing("X509AuthenticationProvider.*", "it has no such setting"),
        missing(
            "IPAuthenticationProvider.usexforwardedfor",
            "the scheme ip always uses the address of the connection",
            "false"
        ),

        // SASL.
        missing(
            "requireClientAuthScheme",
            "it has no effect in ZooKeeper either; sessionRequireClientSASLAuth=true rejects "
            "clients without SASL"
        ),
        missing("letAnySaslUserDoX", "an ACL entry of the scheme sasl matches only its own name"),
        ignored("jaasLoginRenew", "the server needs no ticket of its own"),
        ignored("kerberos.canonicalizeHostNames", between_servers, "false"),
        missing("sasl.*", "its server has no such setting"),
        missing("kerberos.*", "its server has no such setting"),

        // TLS of clients.
        refused("ssl.ocsp", no_ocsp, "false"),
        missing("ssl.allowReverseDnsLookup", no_reverse_lookup, "false"),
        refused("ssl.context.supplier.class", no_java_classes, ""),
        refused("ssl.authProvider", no_java_classes, "x509"),
        ignored("ssl.sslProvider", "the only provider is OpenSSL"),
        missing("ssl.*", "it has no such setting"),
        ignored("fips-mode", "FIPS mode is set in the configuration of OpenSSL"),

        // TLS between servers.
        refused("ssl.quorum.ocsp", no_ocsp, "false"),
        missing("ssl.quorum.allowReverseDnsLookup", no_reverse_lookup, "false"),
        refused("ssl.quorum.context.supplier.class", no_java_classes, ""),
        ignored(
            "ssl.quorum.clientAuth", "servers always present certificates to each other", "need"
        ),
        ignored("ssl.quorum.handshakeDetectionTimeoutMillis", between_servers),
        missing("ssl.quorum.*", "it has no such setting"),
        refused("quorum.auth.learnerRequireSasl", no_sasl_between_servers, "false"),
        refused("quorum.auth.serverRequireSasl", no_sasl_between_servers, "false"),
        missing(
            "quorum.auth.enableSasl",
            "SASL is for clients only, so servers accept each other without authentication; set "
            "sslQuorum=true to authenticate them by certificates",
            "false"
        ),
        ignored(
            "quorum.auth.*", "servers authenticate each other with sslQuorum=true, not with SASL"
        ),

        // etcd clients.
        missing("etcd.*", "its port for etcd clients has no such setting"),

        // Operations.
        ignored("metricsProvider.exportJvmInfo", java_virtual_machine),
        ignored("metricsProvider.numWorkerThreads", metrics_at_once),
        ignored("metricsProvider.maxQueueSize", metrics_at_once),
        ignored("metricsProvider.workerShutdownTimeoutMs", metrics_at_once),
        ignored("audit.impl.class", "the server writes the audit log itself"),
        missing("audit.*", "its audit log has no such setting"),
        ignored("messageTracker.*", "/v1/ensemble shows the traffic between servers"),
        ignored("jvm.*", java_virtual_machine),

        // Threads of the Java server.
        ignored("serverCnxnFactory", network_threads),
        ignored("nio.*", network_threads),
        ignored("netty.*", network_threads),
        ignored("commitProcessor.*", request_pipeline),

        // The ensemble.
        ignored("version", "it belongs in a dynamic configuration file"),
        ignored("multiAddress.*", "servers always try all addresses of each other"),
        ignored("connectToLearnerMasterLimit", between_servers),
        ignored("syncEnabled", "observers always keep a log and a checkpoint", "true"),
        ignored("observerMasterPort", "observers always follow the leader", "0"),
        ignored("quorum.cnxn.threads.size", between_servers),
        missing(
            "oraclePath", "it has no oracle, so one server of two does not serve without the other"
        ),
        ignored("cnxTimeout", between_servers),
        ignored("quorumCnxnTimeoutMs", between_servers),
        ignored("tcpKeepAlive", "servers always send heartbeats to each other", "false"),
        ignored("leader.*", between_servers),
        ignored("learner.*", between_servers),
        ignored("observer.*", between_servers),
        ignored("fastleader.*", between_servers),
        ignored("forward_learner_requests_to_commit_processor_disabled", between_servers, "false"),
    };
}

} // namespace conclave::configuration
