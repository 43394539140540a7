/// Statistics and audit events about the calls of etcd clients.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/replica/audit_event.hpp"
#include "server/core/replica/top_talkers.hpp"
#include "server/core/zookeeper/sessions/connection.hpp"
#include "server/ports/admin/facts/key_facts.hpp"

#include <conclave/rate_limited_log.hpp>

#include <deque>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>

namespace conclave::admin {

struct etcd_client {
    bytes address; ///< "ip:port"
    bytes user;    ///< empty: none
};

struct slow_call {
    std::int64_t wall_ms = 0;
    kv::method what{};
    bytes key; ///< its beginning
    bytes address;
    replica::latency_histogram::duration took{};
    std::optional<kv::error> end; ///< nothing: it timed out, or its client left
};

/// Sees each call enter and leave the replica, whichever part answers or rejects it. Influences no
/// decision.
///
/// It has one entry for each open call, which the network bounds. Owner: the server's view; core
/// thread only.
class call_observer {
public:
    static constexpr std::size_t slow_kept = 128;
    static constexpr std::size_t lease_clients_kept = 32'768;

    using user_finder = std::function<bytes(const kv::call&)>;
    using audit_sink = std::function<void(std::vector<replica::audit_event>)>;

    /// `tenant`: the one whose calls it sees; empty: `default`.
    call_observer(std::chrono::milliseconds slow_threshold, user_finder user_of, bytes tenant = {})
        : slow_threshold_(slow_threshold)
        , user_of_(std::move(user_of))
        , tenant_(std::move(tenant)) {}

    void set_audit(audit_sink to) { audit_ = std::move(to); }

    void on_calls(std::span<const kv::call> calls, replica::instant now);
    void on_outputs(std::span<const kv::call_output> outputs, replica::instant now);
    void on_gone(kv::call_id gone, replica::instant now);

    void reset();

    [[nodiscard]] const call_totals& totals() const { return totals_; }

    /// Calls by the first two folders of their key.
    [[nodiscard]] const replica::top_talkers& prefixes() const { return prefixes_; }

    [[nodiscard]] const replica::top_talkers& hosts() const { return hosts_; }

    /// Open calls of Lock and Campaign.
    [[nodiscard]] std::int64_t lock_waiter_count() const { return lock_waiter_count_; }

    /// The newest last.
    [[nodiscard]] const std::deque<slow_call>& slow() const { return slow_; }

    [[nodiscard]] const std::map<kv::call_id, etcd_client>& watch_streams() const {
        return watch_streams_;
    }

    /// The client that was the last to obtain or renew a lease at this server; null if none is
    /// known.
    [[nodiscard]] const etcd_client* client_of(kv::lease_id lease) const;

private:
    struct open_call {
        kv::method what{};
        bool is_change = false;
        replica::time_point begun{};
        bytes key;
        etcd_client client;
        std::optional<bytes> audited_request;
    };

    using call_table = std::unordered_map<kv::call_id, open_call>;

    void begin(const kv::call& what, replica::time_point now);
    [[nodiscard]] open_call& add_entry(kv::call_id id);
    void finish(call_table::iterator which, const kv::call_output& last, replica::instant now);
    void measure(const open_call& which, std::optional<kv::error> end, replica::instant now);
    void audit(const open_call& which, const kv::call_output& last) const;
    void note_lease(kv::lease_id lease, const etcd_client& of);

    std::chrono::milliseconds slow_threshold_;
    user_finder user_of_;
    bytes tenant_;
    audit_sink audit_;
    call_table open_;
    std::vector<call_table::node_type> spare_; ///< so that a call usually allocates nothing
    std::map<kv::call_id, etcd_client> watch_streams_;
    std::unordered_map<kv::lease_id, etcd_client> lease_clients_;
    std::deque<kv::lease_id> lease_order_; ///< the keys of `lease_clients_`, the oldest first
    std::int64_t lock_waiter_count_ = 0;
    call_totals totals_;
    replica::top_talkers prefixes_;
    replica::top_talkers hosts_;
    std::deque<slow_call> slow_;
    rate_limited_log slow_log_;
};

} // namespace conclave::admin
