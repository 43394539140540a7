/// The way of a change or a load from an operator at this server to the log, and back.
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/tenants/directory.hpp"

namespace conclave::tenants {

/// Owner: the router; core thread only.
class operator_changes {
public:
    using ticket = std::uint64_t;

    /// Both must outlive this. The replica answers to `router`.
    operator_changes(replica::host& host, replica::service& router)
        : host_(host), router_(router) {}

    /// `entry`: a valid `tenant_change` or `tenant_load`. Each ticket needs a `forget`.
    [[nodiscard]] ticket submit(bytes_view entry, replica::instant now);

    /// Nothing while the change is under way.
    [[nodiscard]] std::optional<outcome> outcome_of(ticket which) const {
        return awaited_.at(which).result;
    }

    /// A change that is under way may still take effect.
    void forget(ticket which);

    // ---- for the router ----

    void prepare(const replica::write_request& asked, bytes entry);
    void complete(const replica::own_write& own, outcome result);

    /// Fails the changes in flight, because the next leader may not know tenants.
    void on_new_epoch();

private:
    struct change {
        std::uint64_t sequence = 0;
        std::optional<outcome> result{};
    };

    [[nodiscard]] std::optional<outcome> objection_to(bytes_view entry) const;

    replica::host& host_;
    replica::service& router_;
    std::map<ticket, change> awaited_;
};

} // namespace conclave::tenants
