/// The tenants of a running server, and which of them need attention.
#pragma once

#include "server/core/tenants/tenant.hpp"

#include <memory>
#include <set>

namespace conclave::tenants {

using replica::time_point;

/// A tenant is *awake* from an input until the end of a batch after which it is not busy. Only
/// tenants that are awake get the replica's calls for each batch, so an idle one costs no time.
///
/// Invariant: each tenant has one deadline. Owner: the router; core thread only.
class roster {
public:
    /// `host` must outlive this.
    explicit roster(replica::host& host) : host_(host) {}

    tenant& add(std::unique_ptr<tenant> added);
    void remove(tenant_id which);

    [[nodiscard]] bool empty() const { return entries_.empty(); }

    /// Null if there is none. It is not woken.
    [[nodiscard]] tenant* find(tenant_id which) const;

    /// The same for a caller that gives it an input.
    tenant* wake(tenant_id which);

    void wake_all();

    /// Wakes the tenants whose deadline has come, and returns their ids.
    [[nodiscard]] std::vector<tenant_id> wake_due();

    [[nodiscard]] const std::vector<tenant*>& awake() const { return awake_; }

    /// All tenants that are in use, and only few of the idle ones.
    [[nodiscard]] std::vector<const tenant*> due_soon() const;

    /// A client of the tenant, which may be `default`, has been served.
    void note_use(tenant_id by);

    /// Ends the round of turns of each tenant that is awake.
    void end_batch();

    /// To be called when their outputs are taken.
    void put_idle_to_sleep();

    [[nodiscard]] time_point next_deadline(time_point latest) const;

private:
    struct entry {
        std::unique_ptr<tenant> is;
        time_point deadline{};
        bool is_awake = false;
    };

    /// The facts about the replica from which the services compute their deadlines.
    struct condition {
        replica::availability available{};
        bool is_serving = false;
        bool may_propose = false;
        bool is_expiry_blocked = false;

        friend bool operator==(const condition&, const condition&) = default;
    };

    void wake(entry& which);
    void set_deadline(entry& of, time_point next);
    [[nodiscard]] time_point deadline_of(const tenant& which) const;
    [[nodiscard]] bool is_crowded(tenant_id which) const;

    replica::host& host_;
    const time_point& now_ = host_.time_of_input().monotonic;
    std::map<tenant_id, entry> entries_;
    std::vector<tenant*> awake_;
    std::set<std::pair<time_point, tenant_id>> deadlines_;
    condition condition_;
    tenant_id latest_user_;
    time_point latest_use_ends_{};
    time_point earlier_use_ends_{}; ///< of the user before that one
};

} // namespace conclave::tenants
