#include "server/core/etcd/kv/messages/duplicate_keys.hpp"

#include "server/core/etcd/kv/messages/txn_parts.hpp"

#include <set>
#include <utility>

namespace conclave::kv {

namespace {

using key_set = std::set<bytes_view>;

/// Moves the smaller set, because a branch may unite its keys with those of 100,000 Txns in it.
key_set united(key_set left, key_set right) {
    if (left.size() < right.size()) {
        left.swap(right);
    }
    left.merge(right);
    return left;
}

struct deletion {
    bytes_view key;
    bytes_view range_end;

    /// It takes "\0" literally, so that a deletion from a key on meets none.
    [[nodiscard]] bool meets(const key_set& keys) const {
        const auto first = keys.lower_bound(key);
        return first != keys.end() && (range_end.empty() ? *first == key : *first < range_end);
    }
};

/// The changes that a branch may make, with those of the Txns in it.
struct branch_changes {
    key_set puts;
    std::vector<deletion> deletions;
    bool has_duplicates = false;
};

branch_changes changes_of(bytes_view txn, txn_part branch, int depth);

/// Adds what a Txn inside a branch may change.
void add_nested(branch_changes& branch, bytes_view txn, int depth) {
    branch_changes success = changes_of(txn, txn_part::success, depth);
    branch_changes failure = changes_of(txn, txn_part::failure, depth);
    branch.has_duplicates |= success.has_duplicates || failure.has_duplicates;
    for (const branch_changes* either : {&success, &failure}) {
        for (const deletion& each : either->deletions) {
            branch.has_duplicates |= each.meets(branch.puts);
            branch.deletions.push_back(each);
        }
    }
    key_set puts = united(std::move(success.puts), std::move(failure.puts));
    const std::size_t count = branch.puts.size() + puts.size();
    branch.puts = united(std::move(branch.puts), std::move(puts));
    branch.has_duplicates |= branch.puts.size() < count;
}

branch_changes changes_of(bytes_view txn, txn_part branch, int depth) {
    branch_changes changes;
    std::vector<deletion> deletions;
    std::vector<bytes_view> nested;
    for_each_part(txn, [&](txn_part part, bytes_view content) {
        if (part != branch) {
            return;
        }
        const encoded_operation read = read_operation(content, depth);
        if (const auto* put = std::get_if<put_request>(&read.request)) {
            changes.has_duplicates |= !changes.puts.insert(put->key).second;
        } else if (const auto* range = std::get_if<delete_range_request>(&read.request)) {
            deletions.push_back({range->key, range->range_end});
        } else if (!read.txns.empty()) {
            nested.push_back(read.txns.front());
        }
    });
    // From the last to the first: a deletion meets only the puts of Txns after its own.
    for (auto each = nested.rbegin(); each != nested.rend() && !changes.has_duplicates; ++each) {
        add_nested(changes, *each, depth + 2);
    }
    for (const deletion& each : deletions) {
        changes.has_duplicates |= each.meets(changes.puts);
        changes.deletions.push_back(each);
    }
    return changes;
}

} // namespace

bool has_duplicates(bytes_view txn) {
    return changes_of(txn, txn_part::success, 0).has_duplicates ||
           changes_of(txn, txn_part::failure, 0).has_duplicates;
}

} // namespace conclave::kv
