/// One tenant other than `default` (decision 28).
#pragma once

#include "server/core/tenants/tenant_host.hpp"
#include "server/core/tenants/usage.hpp"

namespace conclave::tenants {

/// The settings from which those of each tenant are made.
struct settings {
    zookeeper::settings znodes;
    etcd::key_settings keys;
    /// Where etcd clients reach this server, for the tenants that have a port of their own.
    std::map<bytes, std::vector<bytes>, std::less<>> client_urls;
};

/// Another instance of both services, over rows and behind a host that reach no other tenant.
/// Owner: the roster; core thread only.
class tenant {
public:
    /// All but `listed` must outlive this. @throws rows::corrupt_state if a row is damaged
    tenant(
        const record& listed,
        const settings& of_server,
        rows::write_buffer& rows,
        replica::host& whole,
        replica::service& router
    );

    tenant(const tenant&) = delete;
    tenant& operator=(const tenant&) = delete;

    void set_limits(const record& listed);

    /// Counts a further connection. @return false if the limit is reached
    [[nodiscard]] bool try_add_connection();

    void remove_connection() { --connection_count_; }

    /// The entry of a write is applied.
    void count_write(const zab::entry& committed, bool is_own);

    [[nodiscard]] tenant_id id() const { return listed_.id; }

    [[nodiscard]] const bytes& name() const { return listed_.name; }

    [[nodiscard]] zookeeper::service& zookeeper() { return zookeeper_; }

    [[nodiscard]] const zookeeper::service& zookeeper() const { return zookeeper_; }

    [[nodiscard]] etcd::service& etcd() { return etcd_; }

    [[nodiscard]] const etcd::service& etcd() const { return etcd_; }

    [[nodiscard]] tenant_host& host() { return host_; }

    [[nodiscard]] const tenant_host& host() const { return host_; }

    /// In the order in which the replica calls those of `default`.
    [[nodiscard]] std::array<replica::service*, 2> services() { return {&etcd_, &zookeeper_}; }

    [[nodiscard]] std::array<const replica::service*, 2> services() const {
        return {&etcd_, &zookeeper_};
    }

    /// The service that takes a request or an entry.
    [[nodiscard]] replica::service& service_for(const auto& what) {
        return services().front()->takes(what) ? *services().front() : *services().back();
    }

    [[nodiscard]] bool has_client_data() const {
        return std::ranges::any_of(services(), &replica::service::has_client_data);
    }

    [[nodiscard]] bool has_work() const;

    /// False if it has nothing to do before its next input or deadline.
    [[nodiscard]] bool is_busy() const;

    /// True if it has connections, sessions or leases.
    [[nodiscard]] bool is_in_use() const;

    [[nodiscard]] usage current_usage() const;

private:
    const settings& of_server_;
    record listed_;
    rows::write_buffer rows_;
    tenant_host host_;
    replica::prefix_budgets::tenant_budget budget_;
    zookeeper::service zookeeper_;
    etcd::service etcd_;
    std::int64_t connection_count_ = 0;
    std::int64_t refused_connection_count_ = 0;
    std::int64_t write_count_ = 0;
};

} // namespace conclave::tenants
