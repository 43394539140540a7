/// What operators are told, gathered in one place: four-letter words and the HTTP endpoint print
/// it.
#pragma once

#include "server/core/server.hpp"
#include "server/ports/admin/facts/call_observer.hpp"
#include "server/ports/admin/facts/facts.hpp"
#include "server/ports/admin/facts/load_history.hpp"
#include "server/ports/admin/facts/scrub_facts.hpp"
#include "server/ports/admin/facts/watch_text.hpp"
#include "server/ports/admin/members/ensemble_watch.hpp"
#include "server/ports/admin/view/visible_names.hpp"
#include "server/system/prometheus/exposition.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace conclave::admin {

/// A module outside of the core registers its metrics with one of these.
struct metric_source {
    std::function<void(prometheus::exposition&, replica::instant now)>
        write;                   ///< on the core thread
    bool is_on_etcd_port = true; ///< in addition to the admin endpoint
};

/// What is told beyond what the replica knows. The functions are called on the core thread and must
/// not wait; an empty one stands for "nothing to tell".
struct view_settings {
    std::string version; ///< as in `server_facts`
    configuration_facts configured;
    std::chrono::milliseconds handshake_timeout{10'000};
    std::function<directory_sizes()> sizes;
    std::function<network_facts()> network;
    std::function<std::vector<summary>()> summaries;
    std::function<std::vector<link_facts>()> links;
    std::function<scrub_facts()> scrub;
    std::vector<metric_source> metrics;
    /// Begins a scrub, and returns the `pass_count` at its end.
    std::function<std::uint64_t()> request_scrub;
    /// Where the admin endpoint listens: "[https://]host:port", or "none".
    std::function<std::string()> admin_address;
    /// Where etcd clients are served: "http://host:port,https://host:port", or "".
    std::function<std::string()> etcd_addresses;
    /// The same for a tenant other than `default`.
    std::function<std::string(bytes_view tenant)> etcd_addresses_of_tenant{};
    std::map<bytes, std::int32_t, std::less<>> tenant_client_ports{};
};

/// Each answer with names of znodes or keys takes its caller, and has only the `visible_names`.
///
/// A view shows the clients and the data of one tenant, and the server as a whole.
/// Owner: the main program; core thread only. The replica must outlive it.
class server_view {
public:
    /// The view of `default`.
    server_view(core::server& server, view_settings configured);

    /// Nothing if there is no such tenant; empty: `default`. Valid until the next input.
    [[nodiscard]] std::optional<server_view> of_tenant(bytes_view name) const;

    /// Empty for `default`.
    [[nodiscard]] bytes_view tenant() const {
        return tenant_ != nullptr ? bytes_view{tenant_->name()} : bytes_view{};
    }

    [[nodiscard]] const zookeeper::service& zookeeper() const { return writable_zookeeper(); }

    [[nodiscard]] const etcd::service& etcd() const {
        return tenant_ != nullptr ? tenant_->etcd() : replica_.etcd();
    }

    [[nodiscard]] access::policy protections() const { return replica_.protections(tenant_); }

    /// That of its tenant; for `default`, those of all other tenants.
    [[nodiscard]] std::vector<tenants::usage> tenant_usage() const;

    [[nodiscard]] tenants::operator_changes& tenant_changes() {
        return replica_.tenants().changes();
    }

    [[nodiscard]] const core::server& server() const { return replica_; }

    [[nodiscard]] const view_settings& settings() const { return shared_->settings; }

    /// Clients are answered, be it for reading alone.
    [[nodiscard]] bool serves() const {
        return zookeeper().serves_clients() || zookeeper().is_read_only();
    }

    /// Exchanges reports with the other members and continues the history. To be called twice a
    /// second.
    void look_around(replica::instant now);

    /// See `ensemble_watch::needs_early_report`.
    [[nodiscard]] bool needs_early_report() { return shared_->watch.needs_early_report(); }

    /// URL of the admin endpoint, with the address that it listens on; the other members show it.
    void set_console(bytes url) { shared_->watch.set_console(std::move(url)); }

    [[nodiscard]] ensemble_view ensemble_now(replica::instant now) {
        return shared_->watch.look(now);
    }

    [[nodiscard]] ensemble_health health_now(replica::instant now) {
        return shared_->watch.assess(now).health;
    }

    /// The reports of the other members name only the clients of `default`. A tenant gets none.
    [[nodiscard]] const member_directory& others() const;

    [[nodiscard]] const load_history& history() const { return shared_->history; }

    [[nodiscard]] call_observer& calls() { return calls_of(tenant_); }

    [[nodiscard]] const call_observer& calls() const { return calls_of(tenant_); }

    /// `which`: null for `default`.
    [[nodiscard]] call_observer& calls_of(const tenants::tenant* which) const;

    /// For the calls of all tenants.
    void set_audit(call_observer::audit_sink to);

    /// Where the client of a session is; nothing if no server has told of it lately.
    [[nodiscard]] std::optional<client_place>
    place_of(session_id session, replica::instant now) const;

    [[nodiscard]] server_facts server_now(replica::instant now) const;
    [[nodiscard]] measured_facts measured_now(const access::caller& by, replica::instant now);
    [[nodiscard]] bytes registered_metrics(bool is_etcd_port, replica::instant now) const;
    [[nodiscard]] configuration_facts configuration_now() const;
    [[nodiscard]] directory_sizes sizes() const;
    [[nodiscard]] network_facts network_now() const;
    [[nodiscard]] std::vector<link_facts> links() const;
    [[nodiscard]] talk_facts talk_now(const access::caller& by) const;
    [[nodiscard]] key_facts keys_now() const;
    [[nodiscard]] load_facts load_now(const access::caller& by, replica::instant now) const;

    /// The first 10,000, without those of paths above 1 KiB.
    [[nodiscard]] std::vector<quota_facts> quotas(const access::caller& by) const;

    /// The used share of the fullest quota of each tenant that has one, as in `tenant_usage`.
    [[nodiscard]] std::vector<std::pair<bytes, double>> fullest_quotas() const;

    [[nodiscard]] connection_facts facts_of(const zookeeper::connection& which) const;

    /// When a connection will be closed for its silence.
    [[nodiscard]] std::int64_t
    expiry_wall_ms(const zookeeper::connection& of, replica::instant now) const;

    /// True if it holds a watch of the kinds that ZooKeeper keeps in one table, and tells of alone:
    /// standard data watches, persistent and recursive ones.
    [[nodiscard]] bool tells_of(bytes_view path, session::watcher_id watcher) const;

    bool end_session(session_id which, replica::instant now) {
        return writable_zookeeper().end_session(which, now);
    }

    /// See `replica::begin_barrier`.
    [[nodiscard]] std::uint64_t begin_barrier(replica::instant now) {
        return replica_.begin_barrier(now);
    }

    bool hand_over(server_id to, replica::instant now) { return replica_.hand_over(to, now); }

    void reset_connections() { writable_zookeeper().reset_connection_statistics(); }

    void reset_server();

    [[nodiscard]] std::int64_t trace_mask() const { return shared_->trace_mask; }

    void set_trace_mask(std::int64_t mask) {
        shared_->trace_mask = tenant_ == nullptr ? mask : shared_->trace_mask;
    }

private:
    /// The parts that the views of all tenants share.
    struct shared_parts {
        view_settings settings;
        core::server& server;
        ensemble_watch watch{server, settings.links, settings.scrub, settings.version};
        load_history history{};
        call_observer::audit_sink audit{};
        std::map<tenant_id, call_observer> calls{}; ///< of the tenants that have had one
        std::uint64_t deletion_count = 0;           ///< of tenants, when `calls` was last pruned
        network_facts network_at_reset{};
        std::int64_t trace_mask = 0b1'0011'0010; ///< ZooKeeper's default, 306; it traces nothing
    };

    [[nodiscard]] zookeeper::service& writable_zookeeper() const {
        return tenant_ != nullptr ? tenant_->zookeeper() : replica_.zookeeper();
    }

    core::server& replica_;
    std::shared_ptr<shared_parts> shared_;
    tenants::tenant* tenant_ = nullptr; ///< null: `default`
};

} // namespace conclave::admin
