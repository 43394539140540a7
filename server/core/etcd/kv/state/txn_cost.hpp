/// Counts the rows that a Txn would read more than once.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/state.hpp"

#include <vector>

namespace conclave::kv {

/// Ranges that do not overlap read each row once, so their cost is bounded like that of a deletion.
/// Every further range can read the whole store again. Of those, the comparisons count, and the
/// more costly branch. A value that is read counts as a row for each step that this takes; a key
/// counts as a fraction of a row. The count itself reads each key at most once.
class txn_cost {
public:
    /// @param request  has passed `examine`; it need not outlive this
    /// @param promised_row_count  that earlier writes may still add
    txn_cost(bytes_view request, std::size_t promised_row_count);

    /// True for a Txn of so few parts that it needs no count. It decodes none of them.
    [[nodiscard]] static bool is_small(bytes_view request);

    /// @return true once the count is complete, or known to be below `count_max`
    [[nodiscard]] bool work(const state& keys, std::size_t count_max, std::size_t& steps);

    [[nodiscard]] std::size_t row_count() const { return row_count_; }

    /// The work of a range beyond visiting its keys.
    struct usage {
        std::size_t part = 0;            ///< 0: the comparisons; 1 and 2: the branches
        std::size_t taken_count_max = 0; ///< keys that it returns, sorts or looks up in the history
        std::size_t value_count_max = 0; ///< values that it reads
    };

private:
    /// The keys from one bound of a range to the next bound of any range.
    struct segment {
        bytes first;
        int range_count = 0; ///< that cover it
        std::size_t key_count = 0;
        std::size_t value_row_count = 0;
    };

    struct counted_range {
        std::size_t first_segment{};
        std::size_t end_segment{};
        bool is_one_key{};
        usage use;
    };

    void add_value(segment& to, std::size_t size);
    [[nodiscard]] std::size_t total_row_count() const;

    std::vector<segment> segments_; ///< sorted; the last one has no end
    std::vector<counted_range> ranges_;
    std::size_t promised_row_count_;
    std::size_t value_row_count_max_ = 0; ///< of one value
    bool has_only_single_keys_ = true;

    std::size_t next_segment_ = 0;
    bytes next_key_;
    std::size_t row_count_ = 0;
};

} // namespace conclave::kv
