#include "server/core/zookeeper/tree/tree.hpp"

#include "server/core/rows/corrupt_state.hpp"

namespace conclave::tree {

std::optional<tree::loaded> tree::load(const node_key& key, bytes_view path) const {
    const std::optional<rows::write_buffer::found_row> row =
        rows_.find(rows::table::node, key.view());
    if (!row) {
        return std::nullopt;
    }
    const std::optional<node_view> node = decode_node(row->value, !row->is_buffered);
    if (!node || node->long_name != key.long_name()) {
        throw rows::corrupt_state{rows::table::node, path, "the node record is damaged"};
    }
    return loaded{row->value, *node};
}

std::optional<node_view> tree::find(bytes_view path) const {
    if (path.empty()) {
        path = "/";
    }
    const std::optional<loaded> found = load(key_of(path), path);
    return found ? std::optional{found->node} : std::nullopt;
}

rows::key_marks tree::prefetch(std::span<const bytes_view> paths) const {
    constexpr std::size_t path_size_max = 4096; // no step is counted for its hash
    std::array<std::optional<node_key>, rows::prefetch_count_max> made;
    std::array<bytes_view, rows::prefetch_count_max> keys;
    for (std::size_t index = 0; index < paths.size(); ++index) {
        if (!paths[index].empty() && paths[index].size() <= path_size_max) {
            keys.at(index) = made.at(index).emplace(hash_seed_, paths[index]).view();
        }
    }
    return rows_.prefetch(rows::table::node, {keys.data(), paths.size()});
}

void tree::for_each_child(bytes_view path, function_ref<bool(bytes_view name)> visit) const {
    if (path.empty()) {
        path = "/";
    }
    const path_hash prefix = node_key::children_prefix(hash_seed_, path);
    const auto visit_row = [&](bytes_view key, bytes_view /*record*/) {
        return visit(name_of_child(path, key));
    };
    rows_.scan_from(rows::table::node, as_view(prefix), {}, visit_row, rows::value_part::none);
}

const std::set<bytes>& tree::ephemerals_of(session_id session) const {
    static const std::set<bytes> none;
    const auto found = ephemerals_.find(session);
    return found == ephemerals_.end() ? none : found->second;
}

std::vector<bytes>
tree::reapable(std::int64_t now_ms, std::int64_t container_never_used_ms, std::size_t limit) const {
    std::vector<bytes> paths;
    expiring_.for_each_due(now_ms, container_never_used_ms, [&](const path_hash& hash) {
        if (paths.size() == limit) {
            return false;
        }
        const std::optional<bytes_view> path = rows_.get(rows::table::expiring, as_view(hash));
        if (!path) {
            throw rows::corrupt_state{rows::table::expiring, "", "an expected row is missing"};
        }
        paths.emplace_back(*path);
        return true;
    });
    return paths;
}

} // namespace conclave::tree
