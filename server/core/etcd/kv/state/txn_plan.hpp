/// Decides which operations of a Txn are carried out.
#pragma once

#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <conclave/types.hpp>

#include <vector>

namespace conclave::kv {

/// All comparisons see the state before the Txn, also those of a Txn inside it. So the whole course
/// is decided before the first operation: a list of steps.
class txn_plan {
public:
    enum class step_kind : std::uint8_t { begin, operation, end };

    struct step {
        step_kind kind{};
        bool succeeded{};              ///< of `begin`: the comparisons hold
        const request_op* operation{}; ///< of `operation`; never a Txn
    };

    /// `txn` must live as long as this. `decisions` are those of an earlier plan of the same Txn,
    /// for which nothing is compared again.
    explicit txn_plan(const txn_request& txn, bytes decisions = {})
        : decisions_(std::move(decisions)), open_{{&txn}} {}

    /// Compares with the state at `revision`.
    /// @return true once the plan is complete
    [[nodiscard]] bool work(const versions& from, std::int64_t revision, std::size_t& budget);

    [[nodiscard]] const std::vector<step>& steps() const { return steps_; }

    /// One byte for each Txn, in the order of the steps: 1 if its comparisons hold.
    [[nodiscard]] const bytes& decisions() const { return decisions_; }

private:
    struct open_txn {
        const txn_request* txn{};
        const std::vector<request_op>* branch = nullptr; ///< null: not decided yet
        std::size_t next = 0;
    };

    /// @return false if the budget did not suffice
    [[nodiscard]] bool decide(
        const txn_request& txn, const versions& from, std::int64_t revision, std::size_t& budget
    );

    bytes decisions_;
    std::vector<open_txn> open_; ///< from the outermost to the innermost
    std::vector<step> steps_;
    std::size_t decided_count_ = 0;

    // The comparisons that are under way.
    std::size_t next_compare_ = 0;
    bytes next_key_;
    bool has_found_key_ = false;
    bool holds_ = true;
};

} // namespace conclave::kv
