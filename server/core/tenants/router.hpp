/// Joins all tenants other than `default` to the replica.
#pragma once

#include "server/core/tenants/connections.hpp"
#include "server/core/tenants/loads.hpp"
#include "server/core/tenants/operator_changes.hpp"
#include "server/core/tenants/sweeper.hpp"

#include <conclave/rate_limited_log.hpp>

namespace conclave::tenants {

/// The work for the etcd port, beside sending answers.
struct etcd_port_work {
    std::vector<kv::password_task> passwords; ///< see `etcd::service::take_password_tasks`
    std::vector<kv::call_id> snapshots;       ///< see `etcd::service::take_snapshot_calls`
    std::vector<std::uint32_t> closings;      ///< connections whose tenant is deleted
};

/// The output of the tenants' services for the ports.
struct outputs {
    std::vector<zookeeper::client_output>& clients;
    std::vector<zookeeper::login_token>& logins;
    std::vector<kv::call_output>& calls;
    etcd_port_work& for_etcd_port;
};

/// To the replica, this is one service. It passes each write, entry, message and barrier to the
/// services of its tenant, and drops those of a deleted tenant. Core thread only.
class router final : public replica::service {
public:
    /// `rows` and `host` must outlive this. @throws rows::corrupt_state if a row is damaged
    router(settings of_server, rows::write_buffer& rows, replica::host& host);

    // ---- clients ----

    /// Counts a further connection of that tenant, and wakes it.
    /// @return null if there is no such tenant, or it has too many; the log then says so
    [[nodiscard]] tenant* admit(bytes_view name, bytes_view peer);

    [[nodiscard]] auto& zookeeper_connections(this auto& self) {
        return self.zookeeper_connections_;
    }

    [[nodiscard]] auto& etcd_connections(this auto& self) { return self.etcd_connections_; }

    void take_outputs(const outputs& into);

    /// See `zookeeper::service::begin_stop`.
    void begin_stop();

    // ---- operators ----

    [[nodiscard]] operator_changes& changes() { return changes_; }

    [[nodiscard]] const directory& listed() const { return directory_; }

    [[nodiscard]] bool exists(tenant_id which) const { return roster_.find(which) != nullptr; }

    [[nodiscard]] std::vector<const tenant*> due_soon() const { return roster_.due_soon(); }

    /// Rises with each deletion.
    [[nodiscard]] std::uint64_t deletion_count() const {
        return directory_.newest().value - directory_.all().size() - directory_.loads().size();
    }

    /// Null if there is none.
    [[nodiscard]] const tenant* find(bytes_view name) const;

    /// The same for a caller that gives it an input.
    [[nodiscard]] tenant* wake(bytes_view name);

    [[nodiscard]] tenant* wake(tenant_id which) { return roster_.wake(which); }

private:
    /// The entry that is being applied, as its service reads it.
    struct unwrapped_entry {
        tenant* of = nullptr; ///< null: it is not a write of a tenant that exists
        replica::service* taker = nullptr;
        zab::entry entry{};
    };

    // router_entries.cpp
    [[nodiscard]] bool takes(const replica::forwarded_request& request) const override;

    [[nodiscard]] bool
    changes_members(const replica::forwarded_request& /*request*/) const override {
        return false;
    }

    [[nodiscard]] bool can_decide(const replica::forwarded_request& request) const override;
    [[nodiscard]] bool prepare(const replica::write_request& asked) override;
    [[nodiscard]] bool takes(const zab::entry& committed) const override;
    [[nodiscard]] bool advance(const zab::entry& committed, replica::own_write* own) override;
    void apply(const zab::entry& committed, replica::own_write* own) override;

    void on_members_changed(replica::own_write& /*own*/) override {}

    void on_restored(epoch first) override;
    [[nodiscard]] outcome apply_change(const zab::entry& committed);
    [[nodiscard]] outcome apply_load(zxid at, const entries::tenant_load& step);
    tenant& add_tenant(const record& listed);
    void start_new_tenant(tenant& added);
    void remove_tenant(tenant_id which);
    void note_change(const tenant& of);
    [[nodiscard]] rows::digest digest() const override;
    void add_digest(replica::partial_digest& to) override;

    [[nodiscard]] bool has_client_data() const override { return !roster_.empty(); }

    void save() override;
    [[nodiscard]] bytes describe() const override;

    // router.cpp
    void for_each_awake(function_ref<void(replica::service&)> visit) const;
    void propose_due() override;
    void on_applied() override;
    void on_barrier(std::uint64_t token, std::uint64_t subject, bool is_confirmed) override;
    void on_barrier_confirmed(std::uint64_t token, std::uint64_t subject) override;
    [[nodiscard]] replica::unfinished_entries unfinished() const override;
    [[nodiscard]] bool has_work() const override;
    void work() override;
    void on_rows_fetched() override;
    void on_start() override;
    [[nodiscard]] bool on_message(server_id from, bytes_view frame) override;
    [[nodiscard]] bool deliver(server_id from, const tenant_message& what);
    void on_leadership_ended() override;
    [[nodiscard]] replica::new_contact
    contact_of(const tenant& which, replica::new_contact why) const;
    void before_resending(replica::new_contact why) override;
    void after_resending(replica::new_contact why) override;
    void before_sending() override;
    void after_sending() override;
    [[nodiscard]] bool submit_gathered() override;
    void end_batch() override;
    void on_tick() override;

    [[nodiscard]] time_point next_deadline(time_point latest) const override {
        return roster_.next_deadline(loads_.next_deadline(latest));
    }

    const settings settings_;
    rows::write_buffer& rows_;
    replica::host& host_;
    directory directory_{rows_};
    roster roster_{host_};
    sweeper sweeper_{directory_, rows_, host_};
    load_supervisor loads_{directory_, roster_, host_};
    operator_changes changes_{host_, *this};
    connections<zookeeper::connection_id> zookeeper_connections_{roster_};
    connections<std::uint32_t> etcd_connections_{roster_};

    std::optional<unwrapped_entry> applying_;
    bool has_applied_ = false;     ///< the last entry was one of its own
    std::set<tenant_id> unsaved_;  ///< these may have changed since the last checkpoint began
    std::set<tenant_id> unhashed_; ///< and these since their digest was taken
    std::map<tenant_id, rows::digest> digests_; ///< of all others
    rows::digest digest_sum_;
    std::vector<tenant_id> ticked_; ///< by the last tick
    epoch contact_epoch_;           ///< the last in which this server began to serve
    std::set<tenant_id> newcomers_; ///< their services do not know that epoch yet
    /// A follower may apply the creation of a tenant before its leader does.
    std::vector<std::pair<server_id, tenant_message>> early_messages_;
    // The connections of deleted tenants.
    std::vector<zookeeper::client_output> closings_;
    std::vector<std::uint32_t> etcd_closings_;
    rate_limited_log refusals_;
};

} // namespace conclave::tenants
