/// Reads the budgets from the quota nodes, and delays the requests that exceed them.
#pragma once

#include "server/core/replica/prefix_budgets.hpp"
#include "server/core/zookeeper/service/service_context.hpp"

#include <deque>
#include <functional>
#include <list>

namespace conclave::zookeeper {

class watch_events;
class request_statistics;
class session_keeper;
class request_flow;

/// Gets the budget of a prefix of keys, which is kept in a quota node like that of a path.
using key_budget_receiver = std::function<void(bytes_view prefix, const replica::budget_limits&)>;

/// Owner: the service; core thread only.
class budget_delays : private service_context {
public:
    budget_delays(
        const service_context& shared,
        key_budget_receiver key_budgets,
        watch_events& events,
        request_statistics& statistics,
        session_keeper& keeper,
        request_flow& requests
    )
        : service_context(shared)
        , events_(events)
        , statistics_(statistics)
        , keeper_(keeper)
        , requests_(requests)
        , key_budgets_(std::move(key_budgets)) {}

    void load_budgets();
    void follow_quota(bytes_view prefix);
    [[nodiscard]] bool
    try_delay(connection& from, const request_header& header, bytes_view frame, time_point arrived);
    void release_delayed();
    void close_if_asked(const connection& gone);
    void forget_delayed(connection_id of);
    [[nodiscard]] bool has_due() const;
    [[nodiscard]] time_point next_release(time_point latest) const;

    [[nodiscard]] replica::prefix_budgets& budgets() { return budgets_; }

    [[nodiscard]] const replica::prefix_budgets& budgets() const { return budgets_; }

    [[nodiscard]] bool has_delayed() const { return !delayed_.empty(); }

    /// Precondition: the connection is delayed.
    [[nodiscard]] bool has_room(connection_id of) const {
        return delayed_places_.at(of)->size < settings_.limits.waiting_content_max;
    }

private:
    /// The requests of a connection from the first one on that a budget has delayed.
    struct delayed_requests {
        connection_id of;
        time_point due{};       ///< when the first one is looked at again
        time_point served_at{}; ///< when the last one has passed
        time_point pinged_at{}; ///< when the last ping was answered
        std::deque<bytes> frames{};
        std::size_t size = 0;          ///< bytes of memory
        bool awaits_replies = false;   ///< to the requests before the first one
        bool is_first_counted = false; ///< as delayed
        bool is_first_refused = false;
        std::optional<replica::prefix_budgets::claim> unpaid{}; ///< of the first one
    };

    [[nodiscard]] bool is_denied(const connection& by, opcode type, bytes_view path) const;
    [[nodiscard]] replica::prefix_budgets::claim
    claim_of(connection& by, opcode type, bytes_view body);
    [[nodiscard]] time_point latest_service(const delayed_requests& of) const;
    [[nodiscard]] time_point latest_refusal(const delayed_requests& of) const;
    [[nodiscard]] bool may_release(const delayed_requests& which) const;
    [[nodiscard]] bool try_pay(
        connection& from, delayed_requests& which, const request_header& header, bytes_view body
    );
    [[nodiscard]] bool try_release(delayed_requests& which);

    watch_events& events_;
    request_statistics& statistics_;
    session_keeper& keeper_;
    request_flow& requests_;
    replica::prefix_budgets budgets_{replica::prefix_budgets::names::paths};
    key_budget_receiver key_budgets_;
    std::list<delayed_requests> delayed_; ///< the one that was served last is last
    std::unordered_map<connection_id, std::list<delayed_requests>::iterator> delayed_places_;
};

} // namespace conclave::zookeeper
