/// Carries out a Txn.
#pragma once

#include "server/core/etcd/kv/state/changes.hpp"
#include "server/core/etcd/kv/state/range_deletion.hpp"
#include "server/core/etcd/kv/state/range_walk.hpp"
#include "server/core/etcd/kv/state/txn_plan.hpp"

#include <conclave/types.hpp>

#include <optional>
#include <vector>

namespace conclave::kv {

/// Carries out a Txn in steps: decides, checks, then runs one operation after the other. Nothing is
/// written before all checks have passed.
class txn_run {
public:
    /// Where a Txn that writes continues after a restart.
    struct position {
        bytes decisions;
        std::uint32_t next_step{};
        bytes next_key; ///< of the deletion that is under way

        static void fields(auto& archive, auto& record) {
            archive(record.decisions, record.next_step, record.next_key);
        }
    };

    /// A Txn that writes. `txn` and `to` must live as long as this.
    txn_run(const txn_request& txn, changes& to) : txn_run(txn, &to, {}) {}

    /// A Txn that only reads, at a revision that must remain readable.
    txn_run(const txn_request& txn, const seen_state& seen) : txn_run(txn, nullptr, seen) {}

    /// Continues at a position, whose checks have passed.
    txn_run(const txn_request& txn, changes& to, position from);

    /// @param answer  gets the fields of the response that come after its header; null: no client
    ///   waits for them, so that reads are left out
    /// @return true once the Txn is finished, or refused
    [[nodiscard]] bool work(const versions& from, bytes* answer, std::size_t& budget);

    /// Why it was refused. It has changed nothing then.
    [[nodiscard]] error refused() const { return refused_; }

    /// Nothing if it has written nothing yet.
    [[nodiscard]] std::optional<position> reached() const;

    /// Bytes of memory that reading takes besides the answer.
    [[nodiscard]] std::size_t collected_size() const {
        return range_ ? range_->collected_size() : 0;
    }

private:
    enum class phase : std::uint8_t { decide, check_changes, check_ranges, run, finished };

    txn_run(const txn_request& txn, changes* to, const seen_state& seen)
        : changes_(to), seen_(seen), plan_(txn) {}

    [[nodiscard]] seen_state seen_now() const;
    [[nodiscard]] bool work_on_phase(const versions& from, bytes* answer, std::size_t& budget);
    [[nodiscard]] error check_change(const request_op& operation) const;
    [[nodiscard]] error check_range(const request_op& operation) const;
    template <class Check>
    [[nodiscard]] bool check_all(const versions& from, Check check, std::size_t& budget);

    void fetch_next_keys(const versions& from, bool wants_answer);
    [[nodiscard]] bool
    run(const txn_plan::step& step, const versions& from, bytes* answer, std::size_t& budget);
    void begin_txn(bool succeeded, bytes& answer);
    void end_txn(bytes& answer);
    void close_innermost(bytes& answer);
    [[nodiscard]] bool
    run_operation(const request_op& what, const versions& from, bytes* answer, std::size_t& budget);
    /// Appends the response without its header.
    [[nodiscard]] bool
    run_content(const request_op& what, const versions& from, bytes* answer, std::size_t& budget);

    changes* changes_; ///< null: it only reads
    seen_state seen_;  ///< if it only reads
    txn_plan plan_;
    phase phase_ = phase::decide;
    std::size_t next_step_ = 0;
    std::size_t fetched_to_ = 0; ///< the disk was asked for the keys of the steps before
    bytes next_key_;             ///< of the deletion that a restart has interrupted
    bool has_passed_checks_ = false;
    error refused_ = error::none;
    std::optional<range_walk> range_;
    std::optional<range_deletion> deletion_;
    std::vector<std::size_t> open_fields_; ///< of the answer, from the outermost to the innermost
    bool is_operation_open_ = false;
};

} // namespace conclave::kv
