#include "server/core/etcd/kv/state/txn_plan.hpp"

#include "server/core/etcd/kv/state/steps.hpp"

namespace conclave::kv {

namespace {

/// @param found  the key, or one without any value if it does not exist
std::strong_ordering compare_target_of(const compare& what, const key_value& found) {
    switch (what.target) {
    case compare_target::version:
        return found.version <=> what.version;
    case compare_target::create:
        return found.create_revision <=> what.create_revision;
    case compare_target::mod:
        return found.mod_revision <=> what.mod_revision;
    case compare_target::value:
        return found.value <=> what.value;
    case compare_target::lease:
        return found.lease <=> what.lease;
    }
    return std::strong_ordering::equal; // as in etcd
}

bool holds(const compare& what, const key_value& found) {
    const std::strong_ordering order = compare_target_of(what, found);
    switch (what.result) {
    case compare_result::equal:
        return order == 0;
    case compare_result::greater:
        return order > 0;
    case compare_result::less:
        return order < 0;
    case compare_result::not_equal:
        return order != 0;
    }
    return true; // as in etcd
}

key_needs needs_of(const compare& what, std::int64_t revision) {
    return {revision, what.target == compare_target::value ? key_needs::all : 0};
}

void fetch_compared(key_fetch ahead, std::span<const compare> next, std::int64_t revision) {
    for (; !next.empty() && !ahead.is_full(); next = next.subspan(1)) {
        ahead.add(next.front().key, needs_of(next.front(), revision));
    }
}

} // namespace

bool txn_plan::work(const versions& from, std::int64_t revision, std::size_t& budget) {
    while (!open_.empty()) {
        open_txn& innermost = open_.back();
        const txn_request& txn = *innermost.txn;
        if (innermost.branch == nullptr) {
            if (!decide(txn, from, revision, budget)) {
                return false;
            }
            const bool succeeded = decisions_[decided_count_++] != 0;
            innermost.branch = succeeded ? &txn.success : &txn.failure;
            steps_.push_back({step_kind::begin, succeeded, nullptr});
        } else if (innermost.next == innermost.branch->size()) {
            steps_.push_back({step_kind::end, false, nullptr});
            open_.pop_back();
        } else {
            const request_op& next = (*innermost.branch)[innermost.next++];
            if (const auto* nested = std::get_if<txn_request>(&next.request)) {
                open_.push_back({nested});
            } else {
                steps_.push_back({step_kind::operation, false, &next});
            }
        }
    }
    return true;
}

bool txn_plan::decide(
    const txn_request& txn, const versions& from, std::int64_t revision, std::size_t& budget
) {
    if (decided_count_ < decisions_.size()) {
        return true;
    }
    for (; holds_ && next_compare_ < txn.compare.size(); ++next_compare_) {
        const compare& next = txn.compare[next_compare_];
        const key_range range{next.key, next.range_end};
        const bool is_complete = from.walk(
            range,
            needs_of(next, revision),
            next_key_,
            budget,
            [&](bytes_view key, const key_row& row) {
                std::optional<key_version> found = from.at_revision(key, row, revision, budget);
                if (found) {
                    has_found_key_ = true;
                    if (next.target == compare_target::value) {
                        from.read_value(*found, budget);
                        spend(budget, found->found.value.size() / bytes_per_step);
                    }
                    holds_ = holds(next, found->found);
                }
                return holds_;
            }
        );
        if (!is_complete) {
            if (from.is_paused() && range.is_one_key()) {
                fetch_compared(
                    from.look_ahead(), std::span{txn.compare}.subspan(next_compare_), revision
                );
            }
            return false;
        }
        // A range without keys counts as one key that does not exist. It has no value at all, not
        // even one that is different.
        if (!has_found_key_) {
            holds_ = next.target != compare_target::value && holds(next, {});
        }
        next_key_.clear();
        has_found_key_ = false;
    }
    decisions_ += holds_ ? '\1' : '\0';
    next_compare_ = 0;
    holds_ = true;
    return true;
}

} // namespace conclave::kv
