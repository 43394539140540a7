/// Counts the rows that a Txn would read more than once.
#pragma once

#include "server/core/etcd/kv/messages/key_range.hpp"
#include "server/core/etcd/kv/state/state.hpp"

#include <vector>

namespace conclave::kv {

/// Ranges that do not overlap read each row once, so their cost is bounded like that of a deletion.
/// Every further range can read the whole store again. Both branches and their puts count, and a
/// value counts as a row for each step that reading it takes.
class txn_cost {
public:
    /// @param request  has passed `examine`; it need not outlive this
    /// @param promised_row_count  that earlier writes may still add
    txn_cost(bytes_view request, std::size_t promised_row_count);

    /// True for a Txn of so few parts that it needs no count. It decodes none of them.
    [[nodiscard]] static bool is_small(bytes_view request);

    /// @return true once the count is complete, or above `count_max`
    [[nodiscard]] bool work(const state& keys, std::size_t count_max, std::size_t& steps);

    [[nodiscard]] std::size_t row_count() const { return row_count_; }

private:
    std::vector<std::pair<bytes, bytes>> uncounted_; ///< key and range end
    std::size_t range_count_ = 0;                    ///< of those that are no single keys

    bytes next_key_;
    std::size_t row_count_ = 0;
};

} // namespace conclave::kv
