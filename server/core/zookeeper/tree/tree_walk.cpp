/// Visits of whole subtrees. Rows are found by their parent's hash, so a walk goes from parents to
/// children.
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include <conclave/path.hpp>

namespace conclave::tree {

void tree::for_each_child_node(bytes_view path, node_visitor visit) const {
    const path_hash prefix = node_key::children_prefix(hash_seed_, path);
    rows_.scan(rows::table::node, as_view(prefix), [&](bytes_view key, bytes_view value) {
        const std::optional<node_view> node = decode_node(value);
        const bytes_view short_name = node_key::name_in(key);
        if (!node || (short_name.empty() && node->long_name.empty())) {
            throw rows::corrupt_state{rows::table::node, path, "the record of a child is damaged"};
        }
        const bytes_view child_name = short_name.empty() ? node->long_name : short_name;
        visit(path::join(path, child_name), loaded{value, *node});
        return true;
    });
}

void tree::for_each_child_after(
    bytes_view path,
    bytes_view after,
    function_ref<bool(bytes_view name, const node_view& child)> visit
) const {
    if (path.empty()) {
        path = root_path;
    }
    const path_hash prefix = node_key::children_prefix(hash_seed_, path);
    const bytes after_path = path::join(path, after);
    const node_key last = key_of(after_path);
    const bytes_view from = after.empty() ? as_view(prefix) : last.view();
    rows_
        .scan_from(rows::table::node, as_view(prefix), from, [&](bytes_view key, bytes_view value) {
            if (key == from) {
                return true;
            }
            const std::optional<node_view> node = decode_node(value);
            const bytes_view short_name = node_key::name_in(key);
            if (!node || (short_name.empty() && node->long_name.empty())) {
                throw rows::corrupt_state{
                    rows::table::node, path, "the record of a child is damaged"};
            }
            return visit(short_name.empty() ? node->long_name : short_name, *node);
        });
}

void tree::for_each_descendant(bytes_view path, node_visitor visit) const {
    std::vector<bytes> parents{
        bytes{path}}; // a stack of its own: paths can have 500,000 components
    while (!parents.empty()) {
        const bytes parent = std::move(parents.back());
        parents.pop_back();
        for_each_child_node(parent, [&](bytes_view child, const loaded& found) {
            visit(child, found);
            if (found.node.head.num_children > 0) {
                parents.emplace_back(child);
            }
        });
    }
}

bool tree::walk_children(
    bytes_view path,
    bytes& after,
    std::size_t& row_count,
    rows::value_part wanted,
    function_ref<bool(bytes_view name, bytes_view record)> visit
) const {
    if (!turn().may_pause() || !wants_prefetch(1)) {
        return walk_children_to(std::nullopt, path, after, row_count, wanted, visit);
    }
    const bytes prefix{as_view(node_key::children_prefix(hash_seed_, path))};
    const bytes end = prefix + '\xff'; // no name in UTF-8 has this byte
    bool wants_more = true;
    const auto visit_one = [&](bytes_view name, bytes_view record) {
        return wants_more = visit(name, record);
    };
    while (wants_more && row_count != 0) {
        const bytes from = prefix + after;
        const auto last_key = rows_.prefetch_scan(rows::table::node, {from, end, wanted});
        if (turn().pause_if(last_key && *last_key <= from)) {
            return false;
        }
        if (walk_children_to(last_key, path, after, row_count, wanted, visit_one)) {
            return true;
        }
    }
    return false;
}

bool tree::walk_children_to(
    std::optional<bytes_view> last_key,
    bytes_view path,
    bytes& after,
    std::size_t& row_count,
    rows::value_part wanted,
    function_ref<bool(bytes_view name, bytes_view record)> visit
) const {
    const path_hash prefix = node_key::children_prefix(hash_seed_, path);
    const bytes from = after.empty() ? bytes{} : bytes{as_view(prefix)} + after;
    bytes_view last;
    bool is_complete = true;
    const auto pass = [&](bytes_view key) {
        is_complete = row_count != 0;
        if (is_complete) {
            --row_count;
            last = key;
        }
        return is_complete;
    };
    const auto visit_row = [&](bytes_view key, bytes_view record) {
        if (!pass(key)) {
            return false;
        }
        is_complete = visit(name_of_child(path, key), record);
        return is_complete;
    };
    const auto may_leave = [&](bytes_view key) {
        is_complete = !last_key || key < *last_key;
        return is_complete;
    };
    rows_.scan_from(
        rows::table::node,
        as_view(prefix),
        from,
        [&](bytes_view key, bytes_view record) {
            return key == from || (visit_row(key, record) && may_leave(key));
        },
        [&](bytes_view key) { return key == from || (pass(key) && may_leave(key)); },
        wanted
    );
    if (!last.empty()) {
        after = last.substr(prefix.size());
    }
    return is_complete;
}

bytes_view tree::name_of_child(bytes_view parent, bytes_view key) const {
    bytes_view name = node_key::name_in(key);
    if (name.empty()) {
        const bytes_view record = rows_.get(rows::table::node, key).value_or("");
        name = decode_node(record).value_or(node_view{}).long_name;
    }
    if (name.empty()) {
        throw rows::corrupt_state{rows::table::node, parent, "the record of a child is damaged"};
    }
    return name;
}

bytes tree::place_of_child(bytes_view name) const {
    if (name.size() <= key_name_size_max) {
        return bytes{name};
    }
    const bytes path = path::join(root_path, name);
    return bytes{key_of(path).view().substr(std::tuple_size_v<path_hash>)};
}

rows::digest tree::compute_digest() const {
    rows::digest sum;
    const std::optional<loaded> root = load(key_of(root_path), root_path);
    if (root) {
        sum += node_digest(root_path, root->record);
    }
    for_each_descendant(root_path, [&](bytes_view path, const loaded& found) {
        sum += node_digest(path, found.record);
    });
    return sum;
}

} // namespace conclave::tree
