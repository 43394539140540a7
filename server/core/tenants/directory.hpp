/// The replicated list of tenants.
#pragma once

#include "server/core/entries/tenant_entry.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/core/zookeeper/service/tenant_zxids.hpp"

#include <conclave/identity.hpp>

#include <map>
#include <set>

namespace conclave::tenants {

inline constexpr std::size_t tenant_count_max = 10'000;

struct record {
    tenant_id id;
    bytes name;                               ///< empty once it is deleted
    std::vector<entries::limit_value> limits; ///< those that an operator has set
    std::uint64_t load_token = 0;             ///< of the load that has brought its data, if any

    /// Nothing: there is no limit, or the setting of the server applies.
    [[nodiscard]] std::optional<std::int64_t> limit(tenant_limit which) const;

    static void fields(auto& archive, auto& row) {
        archive(row.id, row.name, row.limits, row.load_token);
    }
};

/// The rows of a load belong to an id that no name leads to yet.
struct staged_load {
    tenant_id id;
    bytes name;
    std::uint64_t token = 0;
    std::uint64_t checksum = 0; ///< of the rows so far

    static void fields(auto& archive, auto& row) {
        archive(row.id, row.name, row.token, row.checksum);
    }
};

/// The result of a change or of a step of a load. Only `done` has changed anything.
enum class outcome : std::uint8_t {
    // The log has the numbers of these five, as the leader's decision about a load.
    done,
    not_found,
    has_data,
    changed,
    busy,
    load_ended,
    exists,
    over_quota,
    too_many,
    crossed_timeouts, ///< the shortest session timeout would exceed the longest
    // These are decided before the change is in the log.
    old_member, ///< a member runs a release without tenants
    no_space,
    no_leader,
};

/// Invariant: servers that have applied the same entries have the same tenants. Each removes the
/// rows of deleted tenants at its own pace. Core thread only.
class directory {
public:
    /// `rows` must outlive this. @throws rows::corrupt_state if a row is damaged
    explicit directory(rows::write_buffer& rows);

    struct effect {
        outcome is{};
        tenant_id on{};       ///< 0: no tenant is affected
        tenant_id replaced{}; ///< by a load
    };

    [[nodiscard]] effect apply(zxid at, const entries::tenant_change& what);
    [[nodiscard]] effect apply(zxid at, const entries::tenant_load& step);

    /// Precondition: it is among `deleted`, and has no rows left.
    void forget(tenant_id which);

    /// Null if there is none. Valid until that tenant is deleted.
    [[nodiscard]] const record* find(bytes_view name) const;

    /// Without `default`, by name.
    [[nodiscard]] const std::map<bytes, record, std::less<>>& all() const { return by_name_; }

    /// Those whose rows this server has not removed yet.
    [[nodiscard]] const std::set<tenant_id>& deleted() const { return deleted_; }

    /// The id of the newest tenant, deleted or not; 0 if there never was one.
    [[nodiscard]] tenant_id newest() const { return head_.newest; }

    /// By the name of the tenant that each will replace.
    [[nodiscard]] const std::map<bytes, staged_load>& loads() const { return loads_; }

    /// True if a later entry may bring a tenant with that id.
    [[nodiscard]] bool is_to_come(tenant_id which) const;

private:
    struct head {
        tenant_id newest;
        /// No new tenant begins below these, so the zxids of a name never go back.
        zookeeper::tenant_zxids zxids;

        static void fields(auto& archive, auto& row) { archive(row.newest, row.zxids); }
    };

    [[nodiscard]] static bytes key_of_load(tenant_id which);
    [[nodiscard]] std::optional<tenant_id> draw_id();
    void begin_zxids(tenant_id of, zxid at, zxid seen = {}, bool ends_sessions = false);
    void mark_deleted(tenant_id which);
    void write_head();
    void write(const record& which);

    // directory_loads.cpp
    [[nodiscard]] outcome begin_load(const record& into, const entries::tenant_load& step);
    [[nodiscard]] outcome add_rows(staged_load& to, const entries::tenant_load& step);
    [[nodiscard]] effect
    publish(zxid at, const staged_load& load, const entries::tenant_load& step);
    void abort_load(const bytes& name);
    void write(const staged_load& which);

    rows::write_buffer& rows_;
    std::map<bytes, record, std::less<>> by_name_;
    std::set<tenant_id> deleted_;
    std::map<bytes, staged_load> loads_;
    head head_;
};

/// A tenant has a secret of its own, so that no password or token is valid in another tenant.
[[nodiscard]] secret secret_of(tenant_id tenant, const secret& of_ensemble);

/// For a cluster that is restored from the backup of a tenant. It stays the same after a load.
[[nodiscard]] secret backup_secret_of(bytes_view name, const secret& of_ensemble);

/// For the keys of its rows.
[[nodiscard]] std::uint64_t hash_seed_of(tenant_id tenant, const secret& of_ensemble);

} // namespace conclave::tenants
