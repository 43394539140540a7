/// The replicated list of tenants.
#pragma once

#include "server/core/entries/tenant_entry.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/identity.hpp>

#include <map>
#include <set>

namespace conclave::tenants {

inline constexpr std::size_t tenant_count_max = 10'000;

struct record {
    tenant_id id;
    bytes name;                               ///< empty once it is deleted
    std::vector<entries::limit_value> limits; ///< those that an operator has set

    /// Nothing: there is no limit, or the setting of the server applies.
    [[nodiscard]] std::optional<std::int64_t> limit(tenant_limit which) const;

    static void fields(auto& archive, auto& row) { archive(row.id, row.name, row.limits); }
};

/// What has become of a `tenant_change`. Only `done` has changed anything.
enum class outcome {
    done,
    exists,
    not_found,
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
        tenant_id on{};
    };

    [[nodiscard]] effect apply(zxid at, const entries::tenant_change& what);

    /// Precondition: it is among `deleted`, and has no rows left.
    void forget(tenant_id which);

    /// Null if there is none. Valid until that tenant is deleted.
    [[nodiscard]] const record* find(bytes_view name) const;

    /// Without `default`, by name.
    [[nodiscard]] const std::map<bytes, record, std::less<>>& all() const { return by_name_; }

    /// Those whose rows this server has not removed yet.
    [[nodiscard]] const std::set<tenant_id>& deleted() const { return deleted_; }

    /// The id of the newest tenant, deleted or not; 0 if there never was one.
    [[nodiscard]] tenant_id newest() const { return newest_; }

private:
    void write(const record& which);

    rows::write_buffer& rows_;
    std::map<bytes, record, std::less<>> by_name_;
    std::set<tenant_id> deleted_;
    tenant_id newest_;
};

/// A tenant has a secret of its own, so that no password or token is valid in another tenant.
[[nodiscard]] secret secret_of(tenant_id tenant, const secret& of_ensemble);

/// For the keys of its rows.
[[nodiscard]] std::uint64_t hash_seed_of(tenant_id tenant, const secret& of_ensemble);

} // namespace conclave::tenants
