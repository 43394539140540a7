#include "server/core/etcd/kv/state/txn_cost.hpp"

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/txn_parts.hpp"
#include "server/core/etcd/kv/state/state_content.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>

namespace conclave::kv {

namespace {

using range_bounds = std::pair<bytes_view, bytes_view>;

struct txn_accesses {
    std::vector<range_bounds> ranges;
    std::vector<std::pair<bytes_view, std::size_t>> puts; ///< key, and the rows that it counts as
};

void add_accesses(const txn_request& txn, txn_accesses& to) {
    for (const compare& each : txn.compare) {
        to.ranges.emplace_back(each.key, each.range_end);
    }
    for (const auto* branch : {&txn.success, &txn.failure}) {
        for (const request_op& each : *branch) {
            if (const auto* range = std::get_if<range_request>(&each.request)) {
                to.ranges.emplace_back(range->key, range->range_end);
            } else if (const auto* deletion = std::get_if<delete_range_request>(&each.request)) {
                to.ranges.emplace_back(deletion->key, deletion->range_end);
            } else if (const auto* put = std::get_if<put_request>(&each.request)) {
                to.puts.emplace_back(put->key, 1 + put->value.size() / bytes_per_step);
            } else if (const auto* nested = std::get_if<txn_request>(&each.request)) {
                add_accesses(*nested, to);
            }
        }
    }
}

} // namespace

bool txn_cost::is_small(bytes_view request) {
    constexpr std::size_t part_count_max = 4;
    constexpr bytes_view tags_of_plain_operations = "\x0a\x12\x1a"; // Range, Put, DeleteRange
    std::size_t count = 0;
    for_each_part(request, [&](txn_part part, bytes_view content) {
        const bool is_plain =
            part == txn_part::compare || content.find_first_of(tags_of_plain_operations) == 0;
        count += is_plain ? 1 : part_count_max + 1;
    });
    return count <= part_count_max;
}

txn_cost::txn_cost(bytes_view request, std::size_t promised_row_count) {
    txn_accesses all;
    add_accesses(decode<txn_request>(request).value_or(txn_request{}), all);
    std::ranges::sort(all.ranges);
    std::ranges::sort(all.puts);
    std::vector<std::size_t> rows_before{0}; // of each put
    for (const auto& [key, row_count] : all.puts) {
        rows_before.push_back(rows_before.back() + row_count);
    }
    const auto rows_while = [&](auto holds) {
        const auto end = std::ranges::partition_point(all.puts, holds, [](const auto& put) {
            return put.first;
        });
        return rows_before[static_cast<std::size_t>(end - all.puts.begin())];
    };
    std::optional<key_range> last_free;
    for (const auto& [key, range_end] : all.ranges) {
        const key_range next{key, range_end};
        if (!last_free || !last_free->contains(key)) {
            last_free = next;
            continue;
        }
        uncounted_.emplace_back(key, range_end);
        range_count_ += range_end.empty() ? 0 : 1;
        row_count_ +=
            rows_while([&](bytes_view put) { return put < next.first() || next.contains(put); }) -
            rows_while([&](bytes_view put) { return put < next.first(); });
    }
    // The keys of writes in flight may lie in any range. A few ranges must not be refused for them.
    constexpr std::size_t harmless_range_count = 16;
    row_count_ +=
        (range_count_ - std::min(range_count_, harmless_range_count)) * promised_row_count;
}

bool txn_cost::work(const state& keys, std::size_t count_max, std::size_t& steps) {
    if (range_count_ == 0 &&
        uncounted_.size() <= count_max / (write_size_ceiling / bytes_per_step)) {
        return true;
    }
    for (; !uncounted_.empty() && row_count_ <= count_max;
         uncounted_.pop_back(), next_key_.clear()) {
        const std::size_t granted = steps;
        const key_range next{uncounted_.back().first, uncounted_.back().second};
        const bool is_complete =
            keys.content_->keys()
                .walk(next, {}, next_key_, steps, [&](bytes_view /*key*/, const key_row& row) {
                    row_count_ += row.record().value_size / bytes_per_step;
                    return true;
                });
        row_count_ += granted - steps;
        if (!is_complete) {
            return row_count_ > count_max;
        }
    }
    return true;
}

} // namespace conclave::kv
