#include "server/core/tenants/tenant.hpp"

#include "server/core/access/decision.hpp"
#include "server/core/etcd/service/member_list.hpp"

#include <algorithm>

namespace conclave::tenants {

namespace {

/// The connection has proved the right to use the tenant, so no grants are needed within it.
zookeeper::settings znode_settings(
    const settings& of_server, const bytes& name, std::function<std::int64_t()> free_size
) {
    zookeeper::settings made = of_server.znodes;
    made.keeps_way_back = false; // ZooKeeper's passwords follow from the session's id alone
    made.preparation.access.needs_grants = false;
    made.preparation.free_size = std::move(free_size);
    made.authentication.x509_super_user = access::root_of_tenant(name);
    return made;
}

etcd::key_settings key_settings(
    const settings& of_server, const bytes& name, std::function<std::int64_t()> other_size
) {
    constexpr std::size_t memory_share = 4;
    etcd::key_settings made = of_server.keys;
    made.other_size = std::move(other_size);
    made.quota_always_counts_history = true;
    made.reconfig_enabled = false;
    made.requires_login = false;
    made.unchecked_calls.clear();
    made.lock_size_max /= memory_share;
    made.delayed_size_max /= memory_share;
    // Without TLS, no certificate could select the tenant.
    std::erase_if(made.client_urls, std::not_fn(etcd::is_encrypted_url));
    if (const auto own = of_server.client_urls.find(name); own != of_server.client_urls.end()) {
        made.client_urls.append_range(own->second);
    }
    return made;
}

} // namespace

tenant::tenant(
    const record& listed,
    const settings& of_server,
    rows::write_buffer& rows,
    replica::host& whole,
    replica::service& router
)
    : of_server_(of_server)
    , rows_(rows, listed.id)
    , host_(whole, router, listed.id, listed.name)
    , budget_{
          {listed.name, {}},
          [this] {
              return static_cast<std::int64_t>(
                  zookeeper_.watches().watch_count() + etcd_.key_watches().watch_count()
              );
          }}
    , zookeeper_(
          znode_settings(
              of_server,
              listed.name,
              [this] { return etcd_.configured().quota - etcd_.quota().used_size(); }
          ),
          rows_,
          host_,
          [this](bytes_view prefix, const auto& limits) { etcd_.set_budget(prefix, limits); },
          [this] { return etcd_.keys().access().is_enabled(); }
      )
    , etcd_(
          key_settings(of_server, listed.name, [this] { return zookeeper_.nodes().stored_size(); }),
          rows_,
          host_,
          [] { return false; }
      ) {
    zookeeper_.set_tenant_budget(budget_);
    etcd_.set_tenant_budget(budget_);
    set_limits(listed);
}

void tenant::set_limits(const record& listed) {
    using enum tenant_limit;
    listed_ = listed;
    budget_.rates.second.limits = {
        listed.limit(read_rate).value_or(-1),
        listed.limit(write_rate).value_or(-1),
        listed.limit(byte_rate).value_or(-1),
        listed.limit(watches).value_or(-1),
        true};

    // A bound of the tenant moves the other bound of the server out of its way.
    const auto own_min = listed.limit(session_timeout_min);
    const std::int64_t longest =
        listed.limit(session_timeout_max)
            .value_or(std::max<std::int64_t>(
                of_server_.znodes.session_timeout_ms_max, own_min.value_or(0)
            ));
    const std::int64_t shortest =
        std::min(own_min.value_or(of_server_.znodes.session_timeout_ms_min), longest);
    zookeeper_.set_session_timeouts(
        static_cast<std::int32_t>(shortest), static_cast<std::int32_t>(longest)
    );

    const auto period = listed.limit(auto_compaction);
    etcd_.set_limits(
        listed.limit(size).value(),
        period ? std::chrono::milliseconds{*period} : of_server_.keys.compaction_period,
        period ? 0 : of_server_.keys.compaction_revision_count
    );
}

bool tenant::try_add_connection() {
    const bool has_room = connection_count_ < listed_.limit(tenant_limit::connections).value();
    ++(has_room ? connection_count_ : refused_connection_count_);
    return has_room;
}

/// The leader's own entries have no sequence number.
void tenant::count_write(const zab::entry& committed, bool is_own) {
    ++write_count_;
    if (!is_own && committed.from.sequence != 0) {
        budget_.pay_for_other_server(host_.time_of_input().monotonic);
    }
}

bool tenant::has_work() const {
    return host_.turns().has_work() || std::ranges::any_of(services(), &replica::service::has_work);
}

bool tenant::is_busy() const {
    return host_.turns().has_waiting() || has_work() ||
           std::ranges::any_of(services(), &replica::service::is_waiting);
}

bool tenant::is_in_use() const {
    return connection_count_ != 0 || zookeeper_.sessions().count() != 0 ||
           etcd_.leases().count() != 0;
}

usage tenant::current_usage() const {
    usage made = usage_of(listed_, zookeeper_, etcd_);
    made.connection_count = connection_count_;
    made.write_count = write_count_;
    made.delayed_count = budget_.rates.second.delayed_count;
    made.refused_connection_count = refused_connection_count_;
    return made;
}

} // namespace conclave::tenants
