/// Rates and numbers of watches that operators allow for a prefix of znodes or keys.
#pragma once

#include "server/core/replica/instant.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <vector>

namespace conclave::replica {

/// Each holds for one server. Rates are per second, and below 1 they are no limit.
struct budget_limits {
    std::int64_t read_rate = -1;
    std::int64_t write_rate = -1;
    std::int64_t byte_rate = -1;   ///< of requests, and of the answers to reads
    std::int64_t watch_count = -1; ///< negative: no limit
    bool refuses_watches = false;  ///< false: too many cause only a warning

    [[nodiscard]] bool has_any() const {
        return read_rate > 0 || write_rate > 0 || byte_rate > 0 || watch_count >= 0;
    }

    friend bool operator==(const budget_limits&, const budget_limits&) = default;
};

/// A token bucket. Callers take little at a time, so it has no debt to speak of.
class rate_bucket {
public:
    /// A full bucket holds the rate of this time. Over 5 s it adds a twentieth.
    static constexpr std::chrono::milliseconds burst{250};

    /// When the next request may pass.
    [[nodiscard]] time_point due() const { return due_; }

    void take(std::size_t count, std::int64_t rate, time_point now);

private:
    time_point due_ = time_point::min();
};

/// A name falls under the budgets of all its prefixes.
///
/// Owner: a service; core thread only. As large as the quota nodes that it is made from.
class prefix_budgets {
public:
    enum class names { paths, keys }; ///< the prefix of a path ends between two components

    /// The time until which one session pays for requests that have passed on credit.
    struct loan {
        time_point reads_until{};
        time_point writes_until{};
        time_point sizes_until{};

        [[nodiscard]] time_point end() const;
    };

    struct budget {
        budget_limits limits;
        rate_bucket reads{};
        rate_bucket writes{};
        rate_bucket sizes{};
        std::int64_t watch_count = 0;
        std::int64_t delayed_count = 0;                  ///< requests that had to wait
        std::size_t answer_size = std::size_t{1} << 20U; ///< to be expected of the next read
        std::optional<time_point> warned_at{};
        time_point reserved_until{};  ///< for the long claim that is being paid
        std::size_t demand_index = 0; ///< in the last claim that has named it
        std::map<session_id, loan> loans{};
    };

    using budget_map = std::map<bytes, budget, std::less<>>;

    /// The limits of a whole tenant, which its two services share. Every name falls under them.
    struct tenant_budget {
        budget_map::value_type rates; ///< named like a prefix; its `watch_count` is not kept
        std::function<std::int64_t()> count_watches;

        /// Pays for a write that another server has accepted, so that the rate holds for the
        /// whole cluster.
        void pay_for_other_server(time_point now);
    };

    /// The demands of one request, which may have operations below several prefixes. It is paid
    /// in instalments of one operation before the request passes, so no request can overdraw a
    /// bucket, and connections that take turns share it by operations. Long claims are paid one
    /// after the other, or all would miss the deadlines of their clients. Valid until the next
    /// `set`.
    class claim {
    public:
        /// @param by  needed only for `borrow`
        explicit claim(prefix_budgets& on, session_id by = {}) : on_(on), by_(by) {}

        void add(bytes_view name, bool is_write, std::size_t size);

        /// Takes over the bytes that its connection owes, if it falls under a rate of bytes.
        void add_debt(std::size_t& unpaid_size);

        /// The part of that debt which is still unpaid. It returns to the connection if the claim
        /// is dropped.
        [[nodiscard]] std::size_t debt() const { return debt_; }

        /// When all of its buckets allow the next instalment.
        [[nodiscard]] time_point due() const;

        /// The time that the unpaid rest needs if no other request is paid for.
        [[nodiscard]] time_point duration() const;

        /// The share of a full bucket of bytes that its answer will probably take. The answer is
        /// paid later, so only few such reads may be unanswered at a time.
        [[nodiscard]] double answer_share() const { return answer_share_; }

        /// The first budget that it falls under; empty if there is none.
        [[nodiscard]] bytes_view prefix() const {
            return first_ != nullptr ? first_->first : bytes_view{};
        }

        /// Pays up to `count_max` instalments, as far as they are due. @return true if all is paid
        [[nodiscard]] bool
        pay(time_point now, std::size_t count_max = std::numeric_limits<std::size_t>::max());

        /// Turns the unpaid rest into a loan, which delays only the later claims of its session.
        void borrow(time_point now);

        /// When its session has repaid the loans of the rates that this claim needs.
        [[nodiscard]] time_point repaid_at() const;

        void note_delay();

    private:
        struct demand {
            budget_map::value_type* on{};
            std::size_t read_count = 0;
            std::size_t write_count = 0;
            std::size_t size = 0;
        };

        [[nodiscard]] bool is_long() const;

        prefix_budgets& on_;
        session_id by_;
        std::vector<demand> demands_; ///< the unpaid ones
        budget_map::value_type* first_ = nullptr;
        double answer_share_ = 0;
        std::size_t debt_ = 0;
        bool has_begun_ = false; ///< an instalment is paid
    };

    explicit prefix_budgets(names of) : names_(of) {}

    /// Limits without any remove the budget. A change begins with full buckets.
    /// @return true if all watches must be counted again, because all counts are 0 now
    [[nodiscard]] bool set(bytes_view prefix, const budget_limits& limits);

    /// `whole` must outlive this. Its limits may change at any time.
    void set_tenant(tenant_budget& whole) { tenant_ = &whole; }

    /// Rises with each instalment of any claim.
    [[nodiscard]] std::size_t instalment_count() const { return instalment_count_; }

    [[nodiscard]] bool empty() const { return budgets_.empty() && !has_tenant_rates(); }

    [[nodiscard]] const budget_map& all() const { return budgets_; }

    /// Pays for the bytes of an answer, which are not known when its request passes. Those beyond a
    /// full bucket are added to `unpaid_size`, the debt of its connection.
    void pay_answer(bytes_view name, std::size_t size, time_point now, std::size_t& unpaid_size);

    // ---- watches ----

    /// True if `count_watch` must be called for each watch.
    [[nodiscard]] bool counts_watches() const { return watch_limit_count_ != 0; }

    [[nodiscard]] bool limits_watches() const { return counts_watches() || tenant_ != nullptr; }

    /// False if one more watch must be refused. Warns once a minute of a limit that is reached.
    [[nodiscard]] bool admits_watch(bytes_view name, time_point now);

    void count_watch(bytes_view name, int change);

private:
    /// The budget with the longest prefix of the name, among those of at most `size_max` bytes.
    [[nodiscard]] budget_map::value_type* covering(bytes_view name, std::size_t size_max);

    /// Visits the budgets of the name, from the longest prefix on.
    void for_each_covering(bytes_view name, function_ref<void(budget_map::value_type&)> visit);

    /// The same, followed by the tenant's budget if it has rates.
    void for_each_with_rates(bytes_view name, function_ref<void(budget_map::value_type&)> visit);

    [[nodiscard]] bool has_tenant_rates() const;

    names names_;
    tenant_budget* tenant_ = nullptr;
    budget_map budgets_;
    std::size_t watch_limit_count_ = 0;
    std::size_t instalment_count_ = 0;
};

} // namespace conclave::replica
