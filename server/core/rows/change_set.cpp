#include "server/core/rows/change_set.hpp"

#include <conclave/assert.hpp>

#include <algorithm>
#include <vector>

namespace conclave::rows {

namespace {

/// The eight bytes at `offset` as a number that sorts like them; zeros after the end.
std::uint64_t word_at(bytes_view key, std::size_t offset) {
    std::uint64_t word = 0;
    for (std::size_t index = offset; index < offset + sizeof word; ++index) {
        word = word << 8U | (index < key.size() ? static_cast<unsigned char>(key[index]) : 0U);
    }
    return word;
}

/// A row with the first bytes in which the keys of its table differ.
using ranked_row = std::pair<std::uint64_t, const changed_row*>;

/// For a pass in the order of the indexes: it also prefetches a later row.
const changed_row& row_at(const std::vector<ranked_row>& in, std::size_t index) {
    constexpr std::size_t distance = 16;
    const changed_row* const later = in[std::min(index + distance, in.size() - 1)].second;
    __builtin_prefetch(later);
    __builtin_prefetch(later + 1); // its key
    return *in[index].second;
}

/// The rows are scattered in memory, and most comparisons need not look at them.
std::vector<ranked_row> sorted_rows(const row_table& of) {
    std::vector<ranked_row> ranked;
    ranked.reserve(of.row_count());
    of.for_each([&](const changed_row& each) { ranked.emplace_back(0, &each); });
    bytes_view common = ranked.empty() ? bytes_view{} : ranked.front().second->key();
    for (std::size_t index = 0; index < ranked.size(); ++index) {
        common = {common.begin(), std::ranges::mismatch(common, row_at(ranked, index).key()).in1};
    }
    for (std::size_t index = 0; index < ranked.size(); ++index) {
        ranked[index].first = word_at(row_at(ranked, index).key(), common.size());
    }
    std::ranges::sort(ranked, [](const ranked_row& left, const ranked_row& right) {
        return left.first != right.first ? left.first < right.first
                                         : left.second->key() < right.second->key();
    });
    return ranked;
}

std::size_t scattered_weight(table in) {
    return holds_history(in) ? 0 : 1;
}

} // namespace

template <std::size_t... Index>
change_set::changed_tables
change_set::make_tables(std::uint64_t hash_seed, std::index_sequence<Index...>) {
    return {(static_cast<void>(Index), changed_table{row_table{hash_seed}, {}})...};
}

change_set::change_set(std::uint64_t hash_seed)
    : tables_{make_tables(hash_seed, std::make_index_sequence<table_count>{})} {}

std::vector<change_set::change> change_set::in_order(table in) const {
    const changed_table& changed = changes_of(in);
    std::vector<change> ordered;
    ordered.reserve(changed.rows.row_count());
    const std::vector<ranked_row> ranked = sorted_rows(changed.rows);
    for (std::size_t index = 0; index < ranked.size(); ++index) {
        const changed_row& each = row_at(ranked, index);
        ordered.push_back({each.key(), each.value()});
    }
    key_index::position added = changed.added.lower_bound({});
    for (change& each : ordered) {
        const bool is_added = !added.is_at_end() && added.key() == each.key;
        each.is_update = each.value && !is_added;
        if (is_added) {
            added.advance();
        }
    }
    CONCLAVE_ASSERT(added.is_at_end());
    return ordered;
}

std::optional<change_set::row> change_set::find(table in, bytes_view key) const {
    const changed_row* found = changes_of(in).rows.find(key);
    return found == nullptr ? std::nullopt : std::optional<row>{found->value()};
}

class change_set::recount {
public:
    recount(change_set& totals, const changed_table& of) : totals_(totals), of_(of) {
        totals_.row_count_ -= of_.rows.row_count();
        totals_.size_ -= of_.rows.size() + of_.added.size();
    }

    recount(const recount&) = delete;
    recount& operator=(const recount&) = delete;

    ~recount() {
        totals_.row_count_ += of_.rows.row_count();
        totals_.size_ += of_.rows.size() + of_.added.size();
    }

private:
    change_set& totals_;
    const changed_table& of_;
};

char* change_set::assign(table in, bytes_view key, std::size_t value_size, below state) {
    changed_table& changed = changes_of(in);
    const recount counting{*this, changed};
    const std::size_t row_count_before = changed.rows.row_count();
    changed_row& target = changed.rows.find_or_add(key, value_size);
    const bool is_first_change = changed.rows.row_count() != row_count_before;
    if (is_first_change) {
        target.set_new(state == below::absent);
        scattered_count_ += state == below::present ? 0 : scattered_weight(in);
    }
    if (!target.value() && (!is_first_change || state != below::present)) {
        changed.added.insert(target.key());
    }
    return changed.rows.make_value(target, value_size);
}

void change_set::erase(table in, bytes_view key) {
    changed_table& changed = changes_of(in);
    const recount counting{*this, changed};
    const std::size_t row_count_before = changed.rows.row_count();
    changed_row& target = changed.rows.find_or_add(key, 0);
    if (!target.value()) {
        scattered_count_ += changed.rows.row_count() == row_count_before ? 0 : scattered_weight(in);
        return;
    }
    if (!target.is_new() && !changed.added.contains(key)) { // it was an update
        scattered_count_ += scattered_weight(in);
    }
    changed.added.erase(target.key());
    if (target.is_new()) {
        scattered_count_ -= scattered_weight(in);
        changed.rows.remove(target);
    } else {
        changed.rows.reset_value(target);
    }
}

void change_set::put_under(const change_set& older) {
    scattered_count_ += older.scattered_count_;
    for (std::size_t index = 0; index < table_count; ++index) {
        changed_table& changed = tables_[index];
        const recount counting{*this, changed};
        const changed_table& older_table = older.tables_[index];
        older_table.rows.for_each([&](const changed_row& older_row) {
            const std::optional<bytes_view> older_value = older_row.value();
            const std::size_t row_count_before = changed.rows.row_count();
            changed_row& target =
                changed.rows.find_or_add(older_row.key(), older_value ? older_value->size() : 0);
            // Whether the older rows reached the disk is not known for certain, so nothing counts
            // as new any more.
            target.set_new(false);
            if (changed.rows.row_count() != row_count_before && older_value) {
                changed.rows.set_value(target, *older_value);
            }
            if (target.value() && older_table.added.contains(older_row.key())) {
                changed.added.insert(target.key());
            }
        });
    }
}

} // namespace conclave::rows
