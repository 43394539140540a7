/// Declares the keys about ZooKeeper clients: their connections, sessions, requests and tree.
#include "server/configuration/key_topics.hpp"
#include "server/configuration/tenant_ports.hpp"

namespace conclave::configuration {

using namespace rules;

namespace {

/// Keeps twenty ticks, the longest default session, within ZooKeeper's 32-bit milliseconds.
constexpr std::int64_t tick_time_ms_max = 100'000'000;

/// Below this not even a handshake fits; above it a length may be garbage.
constexpr std::int64_t jute_buffer_min = 64;
constexpr std::int64_t jute_buffer_max = std::int64_t{1} << 30;

constexpr named<read_mode> read_modes[] = {
    {"sequential", read_mode::sequential}, {"linearizable", read_mode::linearizable}};

key_rule client_port(draft& into) {
    key_rule rule =
        port("clientPort", into.client_port, into.values.listeners, port_rule::required);
    rule.apply = [&into,
                  as_number = std::move(rule.apply)](std::string_view key, std::string_view value) {
        into.client_port_is_off = value == "off";
        return into.client_port_is_off ? key_rule::outcome{} : as_number(key, value);
    };
    return rule;
}

} // namespace

key_topic connection_keys(draft& into) {
    settings& values = into.values;
    net::network_settings& network = values.network;
    std::vector<key_row> keys{
        {client_port(into).set_in_sample("2181"),
         "Port for ZooKeeper clients, from 1 to 65535. Set it to off if the server serves only "
         "etcd clients or only TLS clients."},
        {address("clientPortAddress", into.client_port_address, values.listeners)
             .set_in_sample("127.0.0.1"),
         "Address on which the server listens for ZooKeeper clients: a host name, an IPv4 address "
         "or an IPv6 address. * means all IPv4 addresses, and :: means all IPv4 and IPv6 "
         "addresses. Unlike ZooKeeper, the server accepts only local clients by default. Change "
         "this setting once your ACLs and firewall are ready."},
        {number("clientPortListenBacklog", network.listen_backlog, -1, 65'535).any_number(),
         "Maximum number of connections that wait to be accepted. -1 uses the operating system's "
         "limit. Raise it if clients see refused connections when all of them reconnect at once."},
        {java_flag("clientTcpKeepAlive", network.tcp_keep_alive),
         "Let the operating system probe idle client connections (TCP keepalive). This is rarely "
         "needed, because sessions have their own heartbeats."},
        {custom("tenant.*", std::bind_front(add_tenant_port, std::ref(into.values))),
         "tenant.NAME.clientPort and tenant.NAME.etcd.clientPort open a port without TLS for one "
         "tenant (docs/tenants.md), at clientPortAddress or etcd.clientPortAddress. Every client "
         "that can reach such a port can use the tenant."},
        {limit("maxClientCnxns", network.connection_count_max_per_address),
         "Maximum number of connections from one address. 0 means no limit. Raise it if many "
         "clients share an address."},
        {limit("maxCnxns", network.connection_count_max).any_value(),
         "Maximum total number of connections. With 0, the server derives the maximum from the "
         "open file limit, of which clients get a share."},
        {java_number("nio.sessionlessCnxnTimeout", values.core.limits.handshake_timeout, 1),
         "Time in milliseconds after which a connection without a session is closed."},
        {number("ioThreads", network.io_threads, -1, 256),
         "Number of network threads for client sockets. With 0, the core thread handles the "
         "sockets. With -1, the server uses no network threads on up to four CPUs, and otherwise "
         "one thread for every four CPUs, up to eight threads. The CPU count respects the CPU "
         "affinity and the cgroup quota. Raise this setting if the network threads are busy while "
         "the core thread is not."},
        {flag("ioUring", network.uses_io_uring),
         "Send the replies to many clients with one system call, if the kernel allows io_uring. "
         "This requires Linux 5.18, and most containers block it. Without io_uring, the server "
         "sends the replies one by one. Set this to false if a security policy forbids even an "
         "attempt to use io_uring."},
    };
    return {"Client connections", std::move(keys)};
}

key_topic session_keys(draft& into) {
    core::settings& core = into.values.core;
    std::vector<key_row> keys{
        {number("tickTime", core.tick, 1, tick_time_ms_max),
         "Length of a tick in milliseconds. The tick is the unit of session timeouts. ZooKeeper's "
         "sample files use 2000. A shorter tick detects dead clients sooner and causes more "
         "heartbeats."},
        {number("minSessionTimeout", core.session_timeout_ms_min, -1).any_number(),
         "Minimum session timeout in milliseconds. -1 means 2 ticks. A client that asks for a "
         "shorter timeout gets this minimum."},
        {number("maxSessionTimeout", core.session_timeout_ms_max, -1).any_number(),
         "Maximum session timeout in milliseconds. -1 means 20 ticks. Raise it for clients that "
         "have long pauses."},
    };
    return {"Time and sessions", std::move(keys)};
}

key_topic request_keys(draft& into) {
    settings& values = into.values;
    auto& throttle = values.core.connection_throttle;
    std::vector<key_row> keys{
        {java_number("globalOutstandingLimit", values.core.limits.outstanding_max, 1),
         "Maximum number of writes in flight. Above this limit, the server applies backpressure: "
         "it stops reading from each connection whose waiting requests exceed 1/64 of the limit. "
         "Raise the limit if many clients send requests without waiting for replies. Each waiting "
         "request uses memory."},
        {java_number(
             "jute.maxbuffer",
             values.network.limits.frame_size_max,
             jute_buffer_min,
             jute_buffer_max
         ),
         "Maximum size of a request in bytes, which also limits the size of a znode. Use the same "
         "value on all servers and in all clients (-Djute.maxbuffer in Java). Keep znodes small, "
         "because large znodes delay all clients."},
        {java_number("request_throttle_max_requests", values.throttle_request_count_max, 0),
         "ZooKeeper's second limit on requests in flight. 0 disables this limit. If it is set, the "
         "lower of this value and globalOutstandingLimit applies."},
        {java_number("connection_throttle_tokens", throttle.tokens_max, 0),
         "Size of the connection throttle's token bucket. 0 disables the throttle. The throttle "
         "limits the rate at which clients open and resume sessions, which protects against "
         "reconnect storms. Each handshake takes tokens from the bucket. If the bucket has too few "
         "tokens, the server closes the connection."},
        {java_number("connection_throttle_fill_time", throttle.fill_time, 1),
         "Interval in milliseconds at which the connection throttle adds tokens to its bucket."},
        {java_number("connection_throttle_fill_count", throttle.fill_count, 1),
         "Number of tokens that the connection throttle adds in each interval."},
        {java_number("connection_throttle_freeze_time", throttle.freeze_time, -1),
         "Minimum time in milliseconds between two changes of the drop probability. The connection "
         "throttle refuses connections at random with this probability, which rises while the "
         "bucket is empty and falls when the bucket is full enough. With -1, the throttle refuses "
         "connections only when the bucket is empty."},
        {fraction("connection_throttle_drop_increase", throttle.drop_increase).any_value(),
         "Amount by which the drop probability rises while the bucket is empty, from 0 to 1."},
        {fraction("connection_throttle_drop_decrease", throttle.drop_decrease).any_value(),
         "Amount by which the drop probability falls while the bucket is full enough, from 0 to "
         "1."},
        {fraction("connection_throttle_decrease_ratio", throttle.decrease_ratio).any_value(),
         "Fraction of the tokens that may be missing from the bucket while the drop probability "
         "still falls, from 0 to 1. With 0, the probability falls only when the bucket is full."},
        {java_flag("connection_throttle_weight_enabled", throttle.has_weights),
         "Take a different number of tokens for new and for resumed sessions. If false, each "
         "session takes one token."},
        {java_number("connection_throttle_global_session_weight", throttle.weight_open, 1),
         "Number of tokens that a new session takes."},
        {java_number("connection_throttle_local_session_weight", values.connection_weight_local, 1),
         "Number of tokens that a local session takes. This setting has no effect, because all "
         "sessions are global."},
        {java_number("connection_throttle_renew_session_weight", throttle.weight_resume, 1),
         "Number of tokens that a resumed session takes."},
    };
    return {"Limits of requests", std::move(keys)};
}

key_topic tree_keys(draft& into) {
    core::settings& core = into.values.core;
    std::vector<key_row> keys{
        {java_flag("extendedTypesEnabled", core.preparation.extended_types),
         "Allow znodes with a time to live (TTL). Server ids are then limited to 254."},
        {java_flag("enforceQuota", core.preparation.enforce_quota),
         "Refuse writes that exceed a hard quota. If false, quotas only cause warnings."},
        {choice("readMode", into.values.reads, read_modes),
         "Consistency of reads. The only supported value is sequential: reads follow the order of "
         "the session, as in ZooKeeper, and a follower may return slightly stale data. A client "
         "that needs the latest data calls `sync` before it reads."},
        {java_flag("readonlymode.enabled", core.read_only_enabled),
         "Keep serving clients that accept a read-only server while there is no quorum. This "
         "also allows the four-letter word `isro`."},
        {java_number("znode.container.checkIntervalMs", core.reaper.check_interval, 1),
         "Interval in milliseconds at which empty containers and expired TTL znodes are removed."},
        {java_number("znode.container.maxPerMinute", core.reaper.per_minute_max, 1),
         "Maximum number of empty containers and expired TTL znodes that are removed per minute."},
        {java_number("znode.container.maxNeverUsedIntervalMs", core.reaper.container_never_used, 0),
         "Time in milliseconds after which a container that never had a child is removed. With 0, "
         "such containers are never removed."},
    };
    return {"The tree", std::move(keys)};
}

} // namespace conclave::configuration
