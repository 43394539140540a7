#include "server/core/etcd/kv/state/txn_cost.hpp"

#include "server/core/etcd/kv/messages/examination.hpp"
#include "server/core/etcd/kv/messages/txn_parts.hpp"
#include "server/core/etcd/kv/state/state_content.hpp"
#include "server/core/etcd/kv/state/steps.hpp"

#include <algorithm>
#include <array>
#include <limits>

namespace conclave::kv {

namespace {

/// Costs are in visits: counting a key or comparing its revision takes about 0.1 microseconds.
constexpr std::size_t visits_per_row = 32;
constexpr std::size_t visits_per_taken_key = 8;
constexpr std::size_t every_key = std::numeric_limits<std::size_t>::max();

struct range_access {
    key_range keys;
    txn_cost::usage use;

    /// Empty if the range has no end.
    [[nodiscard]] bytes end() const {
        return keys.is_one_key() ? bytes{keys.first()} + '\0' : bytes{keys.end()};
    }
};

struct txn_accesses {
    std::vector<range_access> ranges;
    std::vector<std::pair<bytes_view, std::size_t>> puts; ///< key, and the size of the value
};

/// Follows `range_walk`, which visits all keys despite a limit, because the answer has their count.
txn_cost::usage usage_of(const range_request& range, std::size_t part) {
    const std::size_t limit = range.limit > 0 ? static_cast<std::size_t>(range.limit) : every_key;
    if (range.count_only) {
        return {part, range.revision > 0 ? every_key : 0, 0};
    }
    if (range.sort_target == sort_target::value) {
        return {part, every_key, every_key};
    }
    const bool takes_all = range.revision > 0 || range.sort_order == sort_order::descend ||
                           range.sort_target != sort_target::key;
    return {part, takes_all ? every_key : limit, range.keys_only ? 0 : limit};
}

/// Both branches of a nested Txn count for the `part` that contains it.
void add_accesses(const txn_request& txn, std::size_t part, txn_accesses& to) {
    for (const compare& each : txn.compare) {
        const std::size_t count = each.target == compare_target::value ? every_key : 0;
        to.ranges.push_back({{each.key, each.range_end}, {part, count, count}});
    }
    std::size_t branch_number = 0;
    for (const auto* branch : {&txn.success, &txn.failure}) {
        const std::size_t inner = part != 0 ? part : ++branch_number;
        for (const request_op& each : *branch) {
            if (const auto* range = std::get_if<range_request>(&each.request)) {
                to.ranges.push_back({{range->key, range->range_end}, usage_of(*range, inner)});
            } else if (const auto* deletion = std::get_if<delete_range_request>(&each.request)) {
                // A key is deleted only once, and further deletions merely visit it.
                to.ranges.push_back({{deletion->key, deletion->range_end}, {inner, 0, 0}});
            } else if (const auto* put = std::get_if<put_request>(&each.request)) {
                to.puts.emplace_back(put->key, put->value.size());
            } else if (const auto* nested = std::get_if<txn_request>(&each.request)) {
                add_accesses(*nested, inner, to);
            }
        }
    }
}

/// Leaves out a set of ranges that do not overlap each other.
std::vector<range_access> overlapping_ones(std::vector<range_access> all) {
    std::ranges::stable_sort(all, {}, [](const range_access& each) { return each.keys.first(); });
    std::vector<range_access> found;
    std::optional<key_range> last_free;
    for (const range_access& each : all) {
        if (!last_free || !last_free->contains(each.keys.first())) {
            last_free = each.keys;
        } else if (!each.keys.is_empty()) {
            found.push_back(each);
        }
    }
    return found;
}

std::vector<bytes> sorted_bounds_of(const std::vector<range_access>& ranges) {
    std::vector<bytes> bounds;
    for (const range_access& each : ranges) {
        bounds.emplace_back(each.keys.first());
        if (bytes end = each.end(); !end.empty()) {
            bounds.push_back(std::move(end));
        }
    }
    std::ranges::sort(bounds);
    bounds.erase(std::unique(bounds.begin(), bounds.end()), bounds.end());
    return bounds;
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

txn_cost::txn_cost(bytes_view request, std::size_t promised_row_count)
    : promised_row_count_(promised_row_count) {
    txn_accesses all;
    add_accesses(decode<txn_request>(request).value_or(txn_request{}), 0, all);
    const std::vector<range_access> counted = overlapping_ones(std::move(all.ranges));
    for (bytes& each : sorted_bounds_of(counted)) {
        segments_.push_back({std::move(each)});
    }
    const auto segment_of = [this](bytes_view key) {
        const auto after = std::ranges::partition_point(segments_, [key](const segment& each) {
            return each.first <= key;
        });
        return static_cast<std::size_t>(after - segments_.begin()) - 1;
    };
    std::vector<int> range_count_changes(segments_.size() + 1);
    for (const range_access& each : counted) {
        const bytes end_key = each.end();
        const std::size_t first = segment_of(each.keys.first());
        const std::size_t end = end_key.empty() ? segments_.size() : segment_of(end_key);
        ranges_.push_back({first, end, each.keys.is_one_key(), each.use});
        ++range_count_changes[first];
        --range_count_changes[end];
        has_only_single_keys_ = has_only_single_keys_ && each.keys.is_one_key();
    }
    int range_count = 0;
    for (std::size_t index = 0; index < segments_.size(); ++index) {
        range_count += range_count_changes[index];
        segments_[index].range_count = range_count;
    }
    for (const auto& [key, value_size] : all.puts) {
        if (!segments_.empty() && segments_.front().first <= key) {
            segment& around = segments_[segment_of(key)];
            ++around.key_count;
            add_value(around, value_size);
        }
    }
}

void txn_cost::add_value(segment& to, std::size_t size) {
    to.value_row_count += size / bytes_per_step;
    value_row_count_max_ = std::max(value_row_count_max_, size / bytes_per_step);
}

bool txn_cost::work(const state& keys, std::size_t count_max, std::size_t& steps) {
    if (has_only_single_keys_ &&
        ranges_.size() <= count_max / (write_size_ceiling / bytes_per_step)) {
        return true;
    }
    for (; next_segment_ < segments_.size(); ++next_segment_, next_key_.clear()) {
        segment& next = segments_[next_segment_];
        if (next.range_count == 0) {
            continue;
        }
        const bool is_last = next_segment_ + 1 == segments_.size();
        const bytes_view end = is_last ? bytes_view{"\0", 1} : segments_[next_segment_ + 1].first;
        const auto visit = [&](bytes_view /*key*/, const key_row& row) {
            add_value(next, row.record().value_size);
            return true;
        };
        const std::size_t granted = steps;
        const bool is_complete =
            keys.content_->keys().walk({next.first, end}, {}, next_key_, steps, visit);
        next.key_count += granted - steps;
        if (!is_complete) {
            return false;
        }
        spend(steps, 1); // a segment without keys costs a search too
    }
    row_count_ = total_row_count();
    return true;
}

std::size_t txn_cost::total_row_count() const {
    // The keys of writes in flight may lie in any range. A few ranges must not be refused for them.
    constexpr std::size_t harmless_range_count = 16;
    std::vector<std::size_t> keys_before{0};
    std::vector<std::size_t> value_rows_before{0};
    for (const segment& each : segments_) {
        keys_before.push_back(keys_before.back() + each.key_count);
        value_rows_before.push_back(value_rows_before.back() + each.value_row_count);
    }
    std::array<std::size_t, 3> visits{};
    std::size_t range_count = 0;
    for (const auto& [first, end, is_one_key, use] : ranges_) {
        const std::size_t promised =
            !is_one_key && ++range_count > harmless_range_count ? promised_row_count_ : 0;
        const std::size_t key_count = keys_before[end] - keys_before[first] + promised;
        const std::size_t value_row_count = std::min(
            value_rows_before[end] - value_rows_before[first],
            std::min(use.value_count_max, key_count) * value_row_count_max_
        );
        const std::size_t taken_count = std::min(use.taken_count_max, key_count);
        visits.at(use.part) += key_count - taken_count + taken_count * visits_per_taken_key +
                               value_row_count * visits_per_row;
    }
    return (visits[0] + std::max(visits[1], visits[2])) / visits_per_row;
}

} // namespace conclave::kv
