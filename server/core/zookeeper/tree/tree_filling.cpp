#include "server/core/zookeeper/tree/tree_filling.hpp"

#include "server/core/zookeeper/tree/meta_rows.hpp"
#include "server/core/zookeeper/tree/node_key.hpp"

#include <conclave/path.hpp>

#include <vector>

namespace conclave::tree {

namespace {

node_view must_decode(bytes_view path, bytes_view record) {
    const std::optional<node_view> node = decode_node(record);
    if (!node) {
        throw rows::corrupt_state{rows::table::node, path, "the node record is damaged"};
    }
    return *node;
}

} // namespace

tree_filling::tree_filling(rows::write_buffer& rows, std::uint64_t hash_seed)
    : rows_(rows), hash_seed_(hash_seed) {
    constexpr rows::table meta = rows::table::meta;
    if (const std::optional<bytes_view> seed = rows_.get(meta, hash_seed_row)) {
        hash_seed_ = rows::decode_checked<std::uint64_t>(meta, hash_seed_row, *seed);
        const bytes_view row = rows_.get(meta, counters_row).value_or(bytes_view{});
        const auto counters = rows::decode_checked<counters_record>(meta, counters_row, row);
        node_count_ = counters.node_count;
        data_size_ = counters.data_size;
        digest_ = {counters.digest_high, counters.digest_low};
    }
}

std::optional<std::pair<rows::table, bytes>>
tree_filling::index_row(bytes_view path, const node_head& head) const {
    if (head.kind() == node_kind::persistent) {
        return std::nullopt;
    }
    const bool is_ephemeral = head.kind() == node_kind::ephemeral;
    bytes key;
    if (is_ephemeral) {
        jute::writer{key}(session_id{head.owner});
    }
    key.append(as_view(hash_path(hash_seed_, path)));
    return std::pair{is_ephemeral ? rows::table::ephemeral : rows::table::expiring, std::move(key)};
}

void tree_filling::put(
    bytes_view path, const node_head& head, bytes_view acl, std::optional<bytes_view> data
) {
    const node_key key = key_of(path);
    const bytes record = encode_node(head, acl, data, key.long_name());
    digest_ += node_digest(path, record);
    ++node_count_;
    data_size_ += static_cast<std::int64_t>(path.size() + (data ? data->size() : 0));
    stored_size_ += std::ssize(path) + std::ssize(record);
    rows_.insert(rows::table::node, key.view(), record);
    if (const auto index = index_row(path, head)) {
        rows_.insert(index->first, index->second, path);
    }
}

void tree_filling::erase(bytes_view path) {
    const node_key key = key_of(path);
    const bytes_view record = rows_.get(rows::table::node, key.view()).value();
    const node_view node = must_decode(path, record);
    digest_ -= node_digest(path, record);
    --node_count_;
    stored_size_ -= std::ssize(path) + std::ssize(record);
    data_size_ -= static_cast<std::int64_t>(path.size()) + node.data_size();
    if (const auto index = index_row(path, node.head)) {
        rows_.erase(index->first, index->second);
    }
    rows_.erase(rows::table::node, key.view());
}

bool tree_filling::contains(bytes_view path) const {
    return rows_.get(rows::table::node, key_of(path).view()).has_value();
}

std::optional<node_view> tree_filling::find(bytes_view path) const {
    const auto record = rows_.get(rows::table::node, key_of(path).view());
    return record ? std::optional{must_decode(path, *record)} : std::nullopt;
}

void tree_filling::for_each_in_subtree(
    bytes_view top, function_ref<void(bytes_view path, const node_view& node)> visit
) const {
    std::vector<bytes> parents;
    if (const std::optional<node_view> node = find(top)) {
        visit(top, *node);
        parents.emplace_back(top);
    }
    while (!parents.empty()) {
        const bytes parent = std::move(parents.back());
        parents.pop_back();
        const path_hash prefix = node_key::children_prefix(hash_seed_, parent);
        rows_.scan(rows::table::node, as_view(prefix), [&](bytes_view key, bytes_view record) {
            const node_view child = must_decode(parent, record);
            const bool is_long = !child.long_name.empty();
            bytes path = path::join(parent, is_long ? child.long_name : node_key::name_in(key));
            visit(path, child);
            if (child.head.num_children > 0) {
                parents.push_back(std::move(path));
            }
            return true;
        });
    }
}

void tree_filling::finish() {
    rows_.put(rows::table::meta, hash_seed_row, rows::encode_checked(hash_seed_));
    const counters_record counters{node_count_, data_size_, digest_.high, digest_.low};
    rows_.put(rows::table::meta, counters_row, rows::encode_checked(counters));
    if (rows_.is_of_tenant()) {
        rows_.put(rows::table::meta, stored_size_row, rows::encode_checked(stored_size_));
    }
}

} // namespace conclave::tree
