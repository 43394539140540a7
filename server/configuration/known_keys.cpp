#include "server/configuration/known_keys.hpp"

#include "server/configuration/resolve_sasl.hpp"
#include "server/configuration/special_keys.hpp"

#include <conclave/endpoint_text.hpp>

#include <algorithm>
#include <limits>

namespace conclave::configuration {

namespace {

using namespace rules;

constexpr std::int64_t int_max = std::numeric_limits<std::int32_t>::max();

template <std::uint16_t DefaultPort>
parsed<std::vector<endpoint>> parse_addresses(std::string_view value) {
    return parse_endpoints(value, DefaultPort);
}

/// Keeps twenty ticks, the longest default session, within ZooKeeper's 32-bit milliseconds.
constexpr std::int64_t tick_time_ms_max = 100'000'000;

/// Below this not even a handshake fits; above it a length cannot be told from garbage.
constexpr std::int64_t jute_buffer_min = 64;
constexpr std::int64_t jute_buffer_max = std::int64_t{1} << 30;

/// A segment of the log, and the changes between two checkpoints, stay within 64 GiB.
constexpr std::int64_t size_kib_max = std::int64_t{64} << 20;

constexpr std::string_view between_servers =
    "it tunes ZooKeeper's protocol between servers, and this server has its own";
constexpr std::string_view java_virtual_machine = "it configures the Java virtual machine";
constexpr std::string_view network_threads =
    "it tunes the threads of the Java server; ioThreads sets those of this server";
constexpr std::string_view request_pipeline =
    "it tunes ZooKeeper's pipeline of threads; this server executes requests on one thread";
constexpr std::string_view group_commit =
    "one fsync of the log covers all writes that arrived during the one before";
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
constexpr std::string_view no_reverse_lookup =
    "certificates are checked without reverse DNS lookups";
constexpr std::string_view no_sasl_between_servers =
    "SASL is for clients only, so any server could join without authentication; remove the "
    "quorum.auth lines and set sslQuorum=true: servers then authenticate each other by "
    "certificates";
constexpr std::string_view no_stale_checks = "the server never drops requests as stale";

/// A record of the log holds a request of an etcd client, and something more.
constexpr std::int64_t request_size_max = (std::int64_t{2} << 20) - 8'192;

template <auto Member, std::int64_t Low, std::int64_t High>
result<void, std::string> apply_etcd_number(draft& into, std::string_view, std::string_view value) {
    return store(parse_integer(value, Low, High), into.values.etcd.*Member);
}

template <auto Member>
std::string show_etcd_number(const settings& values) {
    if constexpr (is_duration<std::remove_cvref_t<decltype(values.etcd.*Member)>>) {
        return std::to_string((values.etcd.*Member).count());
    } else {
        return std::to_string(values.etcd.*Member);
    }
}

constexpr key_rule table[] = {
    // Place and time.
    path<&settings::data_directory>("dataDir"),
    path<&settings::log_directory>("dataLogDir"),
    java_flag<&settings::data_directory_autocreate>("datadir.autocreate"),
    number<&settings::tick_time, 1, tick_time_ms_max>("tickTime"),
    any_number(number<&settings::session_timeout_min, -1, int_max>("minSessionTimeout")),
    any_number(number<&settings::session_timeout_max, -1, int_max>("maxSessionTimeout")),

    // Client connections.
    custom("clientPort", special::apply_client_port, special::show_client_port),
    custom(
        "clientPortAddress", special::apply_client_port_address, special::show_client_port_address
    ),
    any_number(number<&settings::listen_backlog, -1, 65'535>("clientPortListenBacklog")),
    java_flag<&settings::client_tcp_keep_alive>("clientTcpKeepAlive"),
    limit<&settings::connection_count_max_per_address>("maxClientCnxns"),
    java_property(limit<&settings::connection_count_max>("maxCnxns")),
    java_number<&settings::sessionless_timeout, 1, int_max>("nio.sessionlessCnxnTimeout"),
    number<&settings::io_threads, -1, 256>("ioThreads"),
    flag<&settings::uses_io_uring>("ioUring"),

    // Limits of requests.
    java_number<&settings::outstanding_count_max, 1, int_max>("globalOutstandingLimit"),
    java_number<&settings::jute_buffer_size_bytes_max, jute_buffer_min, jute_buffer_max>(
        "jute.maxbuffer"
    ),
    ignored("jute.maxbuffer.extrasize", frame_bounds),
    java_number<&settings::throttle_request_count_max, 0, int_max>("request_throttle_max_requests"),
    missing("throttled_op_wait_time", no_stale_checks, "0"),
    missing(
        "largeRequestMaxBytes",
        "jute.maxbuffer is the only limit for the size of a request",
        "104857600"
    ),
    missing(
        "largeRequestThreshold", "jute.maxbuffer is the only limit for the size of a request", "-1"
    ),
    ignored("request_throttle_stall_time", request_pipeline, "100"),
    missing("request_throttle_drop_stale", no_stale_checks, "false"),
    missing("request_stale_latency_check", no_stale_checks, "false"),
    ignored("request_stale_connection_check", no_stale_checks),
    ignored("request_throttler.shutdownTimeout", request_pipeline),

    // Connection throttle.
    java_number<&settings::connection_tokens, 0, int_max>("connection_throttle_tokens"),
    java_number<&settings::connection_token_fill_time, 1, int_max>("connection_throttle_fill_time"),
    java_number<&settings::connection_token_fill_count, 1, int_max>("connection_throttle_fill_count"
    ),
    java_number<&settings::connection_drop_freeze_time, -1, int_max>(
        "connection_throttle_freeze_time"
    ),
    java_property(fraction<&settings::connection_drop_increase>("connection_throttle_drop_increase")
    ),
    java_property(fraction<&settings::connection_drop_decrease>("connection_throttle_drop_decrease")
    ),
    java_property(
        fraction<&settings::connection_decrease_ratio>("connection_throttle_decrease_ratio")
    ),
    java_flag<&settings::connection_weights_enabled>("connection_throttle_weight_enabled"),
    java_number<&settings::connection_weight_global, 1, int_max>(
        "connection_throttle_global_session_weight"
    ),
    java_number<&settings::connection_weight_local, 1, int_max>(
        "connection_throttle_local_session_weight"
    ),
    java_number<&settings::connection_weight_renew, 1, int_max>(
        "connection_throttle_renew_session_weight"
    ),

    // Storage.
    java_number<&settings::log_preallocation_kib, 1, size_kib_max>("preAllocSize"),
    yes_or_no<&settings::force_sync>("forceSync"),
    java_number<&settings::fsync_warning_threshold, 0, int_max>("fsync.warningthresholdms"),
    custom("tornTail", special::apply_torn_tail, special::show_torn_tail),
    number<&settings::log_retention_kib, 0, size_kib_max>("logRetentionInKb"),
    ignored("txnLogSizeLimitInKb", log_files),
    number<&settings::checkpoint_size_kib, 64, size_kib_max>("checkpointSizeInKb"),
    number<&settings::checkpoint_interval, 100, int_max>("checkpointIntervalMs"),
    java_number<&settings::snapshot_transaction_count, 0, int_max>("snapCount"),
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
    java_flag<&settings::database_autocreate>("db.autocreate"),

    // The tree.
    java_flag<&settings::extended_types_enabled>("extendedTypesEnabled"),
    ignored("emulate353TTLNodes", zookeeper_files, "false"),
    java_flag<&settings::enforce_quota>("enforceQuota"),
    ignored("digest.enabled", always_digest, "true"),
    custom("readMode", special::apply_read_mode, special::show_read_mode),
    java_flag<&settings::read_only_mode_enabled>("readonlymode.enabled"),
    java_number<&settings::container_check_interval, 1, int_max>("znode.container.checkIntervalMs"),
    java_number<&settings::container_count_max_per_minute, 1, int_max>(
        "znode.container.maxPerMinute"
    ),
    java_number<&settings::container_never_used_interval_max, 0, int_max>(
        "znode.container.maxNeverUsedIntervalMs"
    ),
    ignored("closeSessionTxn.enabled", "a session is always closed by one transaction", "true"),
    ignored("watchManagerName", watch_tables),
    ignored("watcherCleanThreadsNum", watch_tables),
    ignored("watcherCleanThreshold", watch_tables),
    ignored("watcherCleanIntervalInSeconds", watch_tables),
    ignored("maxInProcessingDeadWatchers", watch_tables),
    ignored("bitHashCacheSize", watch_tables),
    ignored("localSessionsEnabled", local_sessions, "false"),
    ignored("localSessionsUpgradingEnabled", local_sessions, "false"),

    // Authentication.
    yes_or_no<&settings::skip_acl>("skipACL"),
    java_flag<&settings::digest_scheme_enabled>("DigestAuthenticationProvider.enabled"),
    custom(
        "DigestAuthenticationProvider.digestAlg",
        special::apply_digest_algorithm,
        [](const settings& values) { return values.digest_algorithm; }
    ),
    secret_text<&settings::super_digest>("DigestAuthenticationProvider.superDigest"),
    java_flag<&settings::session_requires_sasl>("sessionRequireClientSASLAuth"),
    guard<&settings::enforce_auth_enabled>("enforce.auth.enabled"),
    words<&settings::enforce_auth_schemes>("enforce.auth.schemes"),
    ignored("enableEagerACLCheck", "the ACL of every write is checked before it is proposed"),
    custom("authProvider.*", special::apply_provider, nullptr),
    missing("ensembleAuthName", "it has no scheme \"ensemble\""),
    text<&settings::x509_super_user>("X509AuthenticationProvider.superUser"),
    missing("X509AuthenticationProvider.*", "it has no such setting"),
    missing(
        "IPAuthenticationProvider.usexforwardedfor",
        "the scheme ip always uses the address of the connection",
        "false"
    ),

    // SASL.
    path<&settings::sasl, &sasl_options::jaas_file>("java.security.auth.login.config"),
    path<&settings::sasl, &sasl_options::kerberos_file>("java.security.krb5.conf"),
    text<&settings::sasl, &sasl_options::jaas_section>("sasl.serverconfig"),
    custom(
        "security.auth_to_local",
        special::apply_name_rules,
        [](const settings& values) { return values.sasl.name_rules; }
    ),
    java_flag<&settings::sasl, &sasl_options::removes_host>("kerberos.removeHostFromPrincipal"),
    java_flag<&settings::sasl, &sasl_options::removes_realm>("kerberos.removeRealmFromPrincipal"),
    java_flag<&settings::sasl, &sasl_options::allows_failed_clients>("allowSaslFailedClients"),
    custom("superUser", special::apply_super_user, special::show_super_users),
    custom("superUser.*", special::apply_super_user, nullptr),
    secret_text<&settings::sasl, &sasl_options::super_password>(
        "SASLAuthenticationProvider.superPassword"
    ),
    missing(
        "requireClientAuthScheme",
        "it has no effect in ZooKeeper either; sessionRequireClientSASLAuth=true rejects clients "
        "without SASL"
    ),
    missing("letAnySaslUserDoX", "an ACL entry of the scheme sasl matches only its own name"),
    ignored("jaasLoginRenew", "the server needs no ticket of its own"),
    ignored("kerberos.canonicalizeHostNames", between_servers, "false"),
    missing("sasl.*", "its server has no such setting"),
    missing("kerberos.*", "its server has no such setting"),

    // TLS of clients.
    custom("secureClientPort", special::apply_secure_client_port, special::show_secure_client_port),
    custom(
        "secureClientPortAddress",
        special::apply_secure_client_port_address,
        special::show_secure_client_port_address
    ),
    java_flag<&settings::client_ports_are_unified>("client.portUnification"),
    guard<&settings::client_certificates_are_reloaded>("client.certReload"),
    path<&settings::client_tls, &tls_options::key_store, &tls_store::location>(
        "ssl.keyStore.location"
    ),
    text<&settings::client_tls, &tls_options::key_store, &tls_store::type>("ssl.keyStore.type"),
    secret_text<&settings::client_tls, &tls_options::key_store, &tls_store::password>(
        "ssl.keyStore.password"
    ),
    path<&settings::client_tls, &tls_options::key_store, &tls_store::password_file>(
        "ssl.keyStore.passwordPath"
    ),
    path<&settings::client_tls, &tls_options::trust_store, &tls_store::location>(
        "ssl.trustStore.location"
    ),
    text<&settings::client_tls, &tls_options::trust_store, &tls_store::type>("ssl.trustStore.type"),
    secret_text<&settings::client_tls, &tls_options::trust_store, &tls_store::password>(
        "ssl.trustStore.password"
    ),
    path<&settings::client_tls, &tls_options::trust_store, &tls_store::password_file>(
        "ssl.trustStore.passwordPath"
    ),
    text<&settings::client_tls, &tls_options::protocol>("ssl.protocol"),
    words<&settings::client_tls, &tls_options::enabled_protocols>("ssl.enabledProtocols"),
    words<&settings::client_tls, &tls_options::cipher_suites>("ssl.ciphersuites"),
    guard<&settings::client_tls, &tls_options::verifies_host_name>("ssl.hostnameVerification"),
    guard<&settings::client_tls, &tls_options::verifies_client_host_name>(
        "ssl.clientHostnameVerification"
    ),
    guard<&settings::client_tls, &tls_options::checks_revocation>("ssl.crl"),
    refused("ssl.ocsp", no_ocsp, "false"),
    missing("ssl.allowReverseDnsLookup", no_reverse_lookup, "false"),
    missing("ssl.context.supplier.class", "it cannot load Java classes"),
    java_property(custom("ssl.clientAuth", special::apply_client_auth, special::show_client_auth)),
    java_number<&settings::tls_detection_timeout, 1, int_max>("ssl.handshakeDetectionTimeoutMillis"
    ),
    java_number<&settings::handshake_count_max, -1, int_max>(
        "netty.server.outstandingHandshake.limit"
    ),
    missing("ssl.authProvider", "x509 is the only provider", "x509"),
    ignored("ssl.sslProvider", "the only provider is OpenSSL"),
    missing("ssl.*", "it has no such setting"),
    ignored("fips-mode", "FIPS mode is set in the configuration of OpenSSL"),

    // TLS between servers.
    flag<&settings::quorum_uses_tls>("sslQuorum"),
    flag<&settings::quorum_ports_are_unified>("portUnification"),
    flag<&settings::quorum_certificates_are_reloaded>("sslQuorumReloadCertFiles"),
    path<&settings::quorum_tls, &tls_options::key_store, &tls_store::location>(
        "ssl.quorum.keyStore.location"
    ),
    text<&settings::quorum_tls, &tls_options::key_store, &tls_store::type>(
        "ssl.quorum.keyStore.type"
    ),
    secret_text<&settings::quorum_tls, &tls_options::key_store, &tls_store::password>(
        "ssl.quorum.keyStore.password"
    ),
    path<&settings::quorum_tls, &tls_options::key_store, &tls_store::password_file>(
        "ssl.quorum.keyStore.passwordPath"
    ),
    path<&settings::quorum_tls, &tls_options::trust_store, &tls_store::location>(
        "ssl.quorum.trustStore.location"
    ),
    text<&settings::quorum_tls, &tls_options::trust_store, &tls_store::type>(
        "ssl.quorum.trustStore.type"
    ),
    secret_text<&settings::quorum_tls, &tls_options::trust_store, &tls_store::password>(
        "ssl.quorum.trustStore.password"
    ),
    path<&settings::quorum_tls, &tls_options::trust_store, &tls_store::password_file>(
        "ssl.quorum.trustStore.passwordPath"
    ),
    text<&settings::quorum_tls, &tls_options::protocol>("ssl.quorum.protocol"),
    words<&settings::quorum_tls, &tls_options::enabled_protocols>("ssl.quorum.enabledProtocols"),
    words<&settings::quorum_tls, &tls_options::cipher_suites>("ssl.quorum.ciphersuites"),
    guard<&settings::quorum_tls, &tls_options::verifies_host_name>("ssl.quorum.hostnameVerification"
    ),
    guard<&settings::quorum_tls, &tls_options::verifies_client_host_name>(
        "ssl.quorum.clientHostnameVerification"
    ),
    guard<&settings::quorum_tls, &tls_options::checks_revocation>("ssl.quorum.crl"),
    refused("ssl.quorum.ocsp", no_ocsp, "false"),
    missing("ssl.quorum.allowReverseDnsLookup", no_reverse_lookup, "false"),
    missing("ssl.quorum.context.supplier.class", "it cannot load Java classes"),
    ignored("ssl.quorum.clientAuth", "servers always present certificates to each other", "need"),
    ignored("ssl.quorum.handshakeDetectionTimeoutMillis", between_servers),
    missing("ssl.quorum.*", "it has no such setting"),
    refused("quorum.auth.learnerRequireSasl", no_sasl_between_servers, "false"),
    refused("quorum.auth.serverRequireSasl", no_sasl_between_servers, "false"),
    missing(
        "quorum.auth.enableSasl",
        "SASL is for clients only, so servers accept each other without authentication; set "
        "sslQuorum=true "
        "to authenticate them by certificates",
        "false"
    ),
    ignored("quorum.auth.*", "servers authenticate each other with sslQuorum=true, not with SASL"),

    // Operations.
    words<&settings::four_letter_words>("4lw.commands.whitelist"),
    custom("logLevel", special::apply_log_level, special::show_log_level),
    guard<&settings::admin_enabled>("admin.enableServer"),
    text<&settings::admin_host>("admin.serverAddress"),
    java_number<&settings::admin_port, 0, 65'535>("admin.serverPort"),
    java_property(custom(
        "admin.commandURL",
        special::apply_command_url,
        [](const settings& values) { return values.admin_command_url; }
    )),
    java_number<&settings::admin_idle_timeout, 100, int_max>("admin.idleTimeout"),
    number<&settings::admin_connection_count_max, 1, 100'000>("admin.maxConnections"),
    flag<&settings::admin_writes_enabled>("admin.enableWrites"),
    flag<&settings::admin_authorization_required>("admin.requireAuthorization"),
    path<&settings::admin_token_file>("admin.tokenFile"),
    java_flag<&settings::admin_port_is_unified>("admin.portUnification"),
    guard<&settings::admin_forces_https>("admin.forceHttps"),
    guard<&settings::admin_needs_client_auth>("admin.needClientAuth"),
    java_flag<&settings::admin_snapshot_enabled>("admin.snapshot.enabled"),
    java_flag<&settings::admin_restore_enabled>("admin.restore.enabled"),
    java_number<&settings::admin_snapshot_interval_min, 0, int_max>("admin.rateLimiterIntervalInMS"
    ),

    // etcd clients.
    custom("etcd.clientPort", special::apply_etcd_client_port, special::show_etcd_client_port),
    custom(
        "etcd.clientPortAddress",
        special::apply_etcd_client_port_address,
        special::show_etcd_client_port_address
    ),
    custom(
        "etcd.secureClientPort",
        special::apply_etcd_secure_client_port,
        special::show_etcd_secure_client_port
    ),
    flag<&settings::etcd, &etcd_options::ports_are_unified>("etcd.portUnification"),
    custom("etcd.clientAuth", special::apply_etcd_client_auth, special::show_etcd_client_auth),
    words<&settings::etcd, &etcd_options::advertised_urls>("etcd.advertiseClientUrls"),
    flag<&settings::etcd, &etcd_options::reconfig_enabled>("etcd.reconfigEnabled"),
    custom("etcd.quotaBackendBytes", apply_etcd_number<&etcd_options::quota_bytes, -1, std::numeric_limits<std::int64_t>::max()>, show_etcd_number<&etcd_options::quota_bytes>),
    custom("etcd.maxRequestBytes", apply_etcd_number<&etcd_options::request_size_bytes_max, 1'024, request_size_max>, show_etcd_number<&etcd_options::request_size_bytes_max>),
    custom(
        "etcd.autoCompactionMode", special::apply_compaction_mode, special::show_compaction_mode
    ),
    custom(
        "etcd.autoCompactionRetention",
        special::apply_compaction_retention,
        special::show_compaction_retention
    ),
    custom("etcd.watchProgressNotifyInterval", apply_etcd_number<&etcd_options::progress_interval, 1, int_max>, show_etcd_number<&etcd_options::progress_interval>),
    custom("etcd.authTokenTtl", apply_etcd_number<&etcd_options::token_time_to_live, 1, int_max>, show_etcd_number<&etcd_options::token_time_to_live>),
    custom("etcd.bcryptCost", apply_etcd_number<&etcd_options::bcrypt_cost, 4, 16>, show_etcd_number<&etcd_options::bcrypt_cost>),
    flag<&settings::etcd, &etcd_options::lists_members_without_login>("etcd.anonymousMemberList"),
    custom("etcd.maxConnections", apply_etcd_number<&etcd_options::connection_count_max, 0, int_max>, show_etcd_number<&etcd_options::connection_count_max>),
    missing("etcd.*", "its port for etcd clients has no such setting"),

    text<&settings::metrics_provider>("metricsProvider.className"),
    text<&settings::metrics_host>("metricsProvider.httpHost"),
    java_number<&settings::metrics_port, 0, 65'535>("metricsProvider.httpPort"),
    ignored("metricsProvider.exportJvmInfo", java_virtual_machine),
    ignored("metricsProvider.numWorkerThreads", metrics_at_once),
    ignored("metricsProvider.maxQueueSize", metrics_at_once),
    ignored("metricsProvider.workerShutdownTimeoutMs", metrics_at_once),
    number<&settings::slow_request_threshold, 1, int_max>("slowRequestThresholdMs"),
    guard<&settings::audit_enabled>("audit.enable"),
    path<&settings::audit_file>("audit.logFile"),
    ignored("audit.impl.class", "the server writes the audit log itself"),
    missing("audit.*", "its audit log has no such setting"),
    list<parse_addresses<usual_client_port>, &settings::takeover, &takeover_options::from>(
        "takeover.from"
    ),
    list<parse_addresses<usual_quorum_port>, &settings::takeover, &takeover_options::quorum>(
        "takeover.quorum"
    ),
    path<&settings::takeover, &takeover_options::files>("takeover.files"),
    list<parse_server_ids, &settings::takeover, &takeover_options::dead_servers>(
        "takeover.deadServers"
    ),
    path<&settings::takeover, &takeover_options::jaas_file>("takeover.jaasFile"),
    flag<&settings::takeover, &takeover_options::uses_tls>("takeover.sslQuorum"),
    flag<&settings::takeover, &takeover_options::verifies_digests>("takeover.verifyDigests"),
    flag<&settings::takeover, &takeover_options::keeps_way_back>("takeover.wayBack"),
    ignored("messageTracker.*", "/v1/ensemble shows the traffic between servers"),
    ignored("jvm.*", java_virtual_machine),

    // Threads of the Java server.
    ignored("serverCnxnFactory", network_threads),
    ignored("nio.*", network_threads),
    ignored("netty.*", network_threads),
    ignored("commitProcessor.*", request_pipeline),

    // The ensemble.
    custom("server.*", special::apply_member_line, nullptr),
    custom("group.*", special::apply_member_line, nullptr),
    custom("weight.*", special::apply_member_line, nullptr),
    flag<&settings::standalone_enabled>("standaloneEnabled"),
    flag<&settings::reconfig_enabled>("reconfigEnabled"),
    flag<&settings::multi_address_enabled>("multiAddress.enabled"),
    path<&settings::dynamic_configuration_file>("dynamicConfigFile"),
    any_number(number<&settings::init_limit_ticks, 1, int_max>("initLimit")),
    any_number(number<&settings::sync_limit_ticks, 1, int_max>("syncLimit")),
    custom("electionAlg", special::apply_election_algorithm, nullptr),
    custom("peerType", special::apply_peer_type, nullptr),
    ignored("version", "it belongs in a dynamic configuration file"),
    ignored("multiAddress.*", "servers always try all addresses of each other"),
    ignored("connectToLearnerMasterLimit", between_servers),
    ignored("syncEnabled", "observers always keep a log and a checkpoint", "true"),
    ignored("observerMasterPort", "observers always follow the leader", "0"),
    flag<&settings::quorum_listens_on_all_addresses>("quorumListenOnAllIPs"),
    ignored("quorum.cnxn.threads.size", between_servers),
    missing(
        "oraclePath", "it has no oracle, so one server of two does not serve without the other"
    ),
    yes_or_no<&settings::leader_serves>("leaderServes"),
    ignored("cnxTimeout", between_servers),
    ignored("quorumCnxnTimeoutMs", between_servers),
    java_number<&settings::election_port_bind_retry, 0, int_max>("electionPortBindRetry"),
    ignored("tcpKeepAlive", "servers always send heartbeats to each other", "false"),
    ignored("leader.*", between_servers),
    ignored("learner.*", between_servers),
    ignored("observer.*", between_servers),
    ignored("fastleader.*", between_servers),
    ignored("forward_learner_requests_to_commit_processor_disabled", between_servers, "false"),
};

/// True for `ssl.*`, and then for every longer name that begins with "ssl.".
bool is_family(const key_rule& rule) {
    return rule.name.ends_with(".*");
}

std::string_view stem(const key_rule& rule) {
    return rule.name.substr(0, rule.name.size() - 1);
}

} // namespace

std::span<const key_rule> known_keys() {
    return table;
}

std::string_view canonical_key(std::string_view key) {
    constexpr std::string_view prefix = "zookeeper.";
    return key.starts_with(prefix) ? key.substr(prefix.size()) : key;
}

const key_rule* find_key(std::string_view key) {
    const key_rule* family = nullptr;
    for (const key_rule& rule : table) {
        if (rule.name == key) {
            return &rule;
        }
        const bool belongs =
            is_family(rule) && key.starts_with(stem(rule)) && key.size() > stem(rule).size();
        if (belongs && (family == nullptr || rule.name.size() > family->name.size())) {
            family = &rule;
        }
    }
    return family;
}

} // namespace conclave::configuration
