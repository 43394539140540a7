/// Knows the tenant of each client connection that does not belong to `default`.
#pragma once

#include "server/core/tenants/roster.hpp"

#include <unordered_map>

namespace conclave::tenants {

/// `Id` numbers the connections of one protocol.
///
/// Invariant: a connection is listed from `open` to `close`, also if it was refused or its tenant
/// was deleted, so that its input never reaches `default`. Owner: the router; core thread only.
template <class Id>
class connections {
public:
    /// `all` must outlive this.
    explicit connections(roster& all) : roster_(all) {}

    /// `to`: null if the connection is refused.
    void open(Id which, const tenant* to) {
        tenants_[which] = to != nullptr ? to->id() : tenant_id{};
    }

    void close(Id which) {
        if (tenant* const own = find(which)) {
            own->remove_connection();
        }
        tenants_.erase(which);
    }

    /// False for the connections of `default`.
    [[nodiscard]] bool contains(Id which) const {
        return !tenants_.empty() && tenants_.contains(which);
    }

    /// Null if no tenant serves the connection.
    [[nodiscard]] tenant* find(Id which) const {
        const auto found = tenants_.find(which);
        return found == tenants_.end() ? nullptr : roster_.find(found->second);
    }

    /// The same for a caller that gives it an input.
    [[nodiscard]] tenant* wake(Id which) const {
        const auto found = tenants_.find(which);
        return found == tenants_.end() ? nullptr : roster_.wake(found->second);
    }

    /// Ascending.
    [[nodiscard]] std::vector<Id> of(tenant_id tenant) const {
        std::vector<Id> found;
        for (const auto& [id, own] : tenants_) {
            own == tenant ? found.push_back(id) : void();
        }
        std::ranges::sort(found);
        return found;
    }

private:
    roster& roster_;
    std::unordered_map<Id, tenant_id> tenants_; ///< 0: refused
};

} // namespace conclave::tenants
