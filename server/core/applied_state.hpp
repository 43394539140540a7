/// The whole replicated state without a server around it.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/replica/applied_history.hpp"
#include "server/core/tenants/directory.hpp"
#include "server/core/zookeeper/service/znode_state.hpp"

#include <map>
#include <memory>
#include <optional>

namespace conclave::core {

/// The znodes with their sessions, and the keys, of one tenant.
struct tenant_state {
    /// `over` must outlive this. @throws rows::corrupt_state if a row is damaged
    tenant_state(rows::write_buffer& over, std::uint64_t fresh_hash_seed);

    [[nodiscard]] result<zookeeper::write_result, zookeeper::misfit> apply(
        const zab::entry& next, const entries::transaction& what, tree::change_listener& listener
    );

    [[nodiscard]] rows::digest digest() const;

    rows::write_buffer& rows;
    zookeeper::znode_state znodes;
    kv::state keys;
};

/// The history, and the state of each tenant. Offline tools replay a log or a backup into it; a
/// running server has the same parts in its replica and its services.
class applied_state {
public:
    /// Continues with the state that `rows` hold; `rows` must outlive this.
    /// `fresh_hash_seed`: for the keys of rows, if there is no state yet.
    /// @throws rows::corrupt_state if a row is damaged
    explicit applied_state(rows::write_buffer& rows, std::uint64_t fresh_hash_seed = 0);

    /// Applies the next committed entry. A write in it is answered by the result. The events of
    /// `default` go to `listener`.
    [[nodiscard]] result<zookeeper::write_result, zookeeper::misfit>
    apply(const zab::entry& next, tree::change_listener& listener);

    /// Writes what is kept outside of the rows into them, and hands all changes since the last
    /// checkpoint over to a new one.
    [[nodiscard]] std::shared_ptr<const rows::change_set> freeze();

    /// Writes what is kept outside of the rows into them, as reaching as far as `row` says.
    void save(const replica::history_row& row);

    /// How far the history is applied, with the members at that place.
    [[nodiscard]] const zab::base_state& reached() const { return history_.reached(); }

    [[nodiscard]] const zab::position& last_applied() const { return history_.last_applied(); }

    [[nodiscard]] const zab::membership_state& members() const { return history_.members(); }

    [[nodiscard]] const replica::history_row& history() const { return history_.row(); }

    /// The secret of the ensemble; nothing before its first epoch.
    [[nodiscard]] std::optional<secret> password_key() const { return history_.password_key(); }

    /// Equal on all servers that applied the same entries.
    [[nodiscard]] rows::digest digest() const;

    // These three are of the tenant `default`.

    [[nodiscard]] const zookeeper::znode_state& znodes() const { return default_.znodes; }

    [[nodiscard]] const tree::tree& nodes() const { return default_.znodes.nodes(); }

    [[nodiscard]] const kv::state& keys() const { return default_.keys; }

    /// Null if there is none of that name, which may be `default`.
    [[nodiscard]] tenant_state* find_tenant(bytes_view name);

    [[nodiscard]] const tenants::directory& listed_tenants() const { return directory_; }

    /// True if there are tenants other than `default`.
    [[nodiscard]] bool has_tenants() const { return !others_.empty(); }

    /// Visits `default` first.
    void for_each_tenant(function_ref<void(const tenant_state&)> visit) const;

private:
    struct further_tenant {
        further_tenant(rows::write_buffer& whole, tenant_id id, std::uint64_t fresh_hash_seed)
            : rows(whole, id), state(rows, fresh_hash_seed) {}

        rows::write_buffer rows;
        tenant_state state;
    };

    void add_tenant(tenant_id id);
    void change_each_tenant(function_ref<void(tenant_state&)> change);
    [[nodiscard]] result<zookeeper::write_result, zookeeper::misfit>
    apply_of_tenants(const zab::entry& next);

    rows::write_buffer& rows_;
    tenant_state default_;
    replica::applied_history history_;
    tenants::directory directory_;
    std::map<tenant_id, further_tenant> others_;
};

} // namespace conclave::core
