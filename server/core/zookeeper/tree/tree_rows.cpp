/// The primitives of the tree: one node written or erased, with everything that must follow.
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

namespace conclave::tree {

namespace {

std::int64_t size_of(bytes_view path, std::optional<bytes_view> data) {
    return static_cast<std::int64_t>(path.size() + (data ? data->size() : 0));
}

bytes ephemeral_key(session_id session, const path_hash& path) {
    bytes key;
    jute::writer{key}(session);
    key.append(as_view(path));
    return key;
}

bool is_expiring(const node_head& head) {
    return head.kind() == node_kind::container || head.kind() == node_kind::ttl;
}

} // namespace

void tree::insert_node(
    const node_key& key,
    bytes_view path,
    const node_head& head,
    bytes_view acl,
    std::optional<bytes_view> data
) {
    bytes record = encode_node(head, acl, data, key.long_name());
    digest_ += node_digest(path, record);
    written_size_ += record.size();
    rows_.insert(rows::table::node, key.view(), record);
    ++node_count_;
    data_size_ += size_of(path, data);
    stored_size_ += size_of(path, record);
    index_owner(path, head);
}

void tree::update_node(
    const node_key& key,
    bytes_view path,
    const loaded& before,
    const node_head& head,
    bytes_view acl,
    std::optional<bytes_view> data
) {
    if (is_expiring(head)) {
        expiring_.on_change(hash_path(hash_seed_, path), &before.node.head, &head);
    }
    bytes record = encode_node(head, acl, data, key.long_name());
    remove_from_digest(path, before);
    digest_ += node_digest(path, record);
    written_size_ += record.size();
    data_size_ += size_of(path, data) - size_of(path, before.node.data);
    stored_size_ += size_of(path, record) - size_of(path, before.record);
    rows_.update(rows::table::node, key.view(), record);
}

/// A child changes only the head of its parent, so its cost does not depend on the parent's size.
void tree::update_head(
    const node_key& key, bytes_view path, const loaded& before, const node_head& head
) {
    constexpr std::size_t large_size = std::size_t{8} << 10U;
    if (before.record.size() < large_size) {
        return update_node(key, path, before, head, before.node.acl, before.node.data);
    }
    if (is_expiring(head)) {
        expiring_.on_change(hash_path(hash_seed_, path), &before.node.head, &head);
    }
    if (!unhashed_.contains(path)) {
        remove_from_digest(path, before);
        unhashed_.emplace(path);
        written_size_ += before.record.size();
    }
    replace_head(rows_.edit(rows::table::node, key.view(), before.record), head);
}

void tree::remove_from_digest(bytes_view path, const loaded& before) {
    if (const auto found = unhashed_.find(path); found != unhashed_.end()) {
        unhashed_.erase(found);
    } else {
        digest_ -= node_digest(path, before.record);
    }
}

/// All unhashed nodes are unsaved changes, so the limit on those bounds this work.
void tree::complete_digest() const {
    for (const bytes& path : std::exchange(unhashed_, {})) {
        digest_ += node_digest(path, load(key_of(path), path).value().record);
    }
}

rows::digest tree::current_digest() const {
    complete_digest();
    return digest_;
}

void tree::erase_node(const node_key& key, bytes_view path, const loaded& before) {
    remove_from_digest(path, before);
    --node_count_;
    data_size_ -= size_of(path, before.node.data);
    stored_size_ -= size_of(path, before.record);
    unindex_owner(path, before.node.head);
    rows_.erase(rows::table::node, key.view());
}

void tree::index_owner(bytes_view path, const node_head& head) {
    if (head.kind() == node_kind::ephemeral) {
        const session_id session{head.owner};
        rows_.insert(
            rows::table::ephemeral, ephemeral_key(session, hash_path(hash_seed_, path)), path
        );
        ephemerals_[session].emplace(path);
        ++ephemeral_count_;
    } else if (is_expiring(head)) {
        const path_hash hash = hash_path(hash_seed_, path);
        rows_.insert(rows::table::expiring, as_view(hash), path);
        expiring_.on_change(hash, nullptr, &head);
    }
}

void tree::unindex_owner(bytes_view path, const node_head& head) {
    if (head.kind() == node_kind::ephemeral) {
        const session_id session{head.owner};
        rows_.erase(rows::table::ephemeral, ephemeral_key(session, hash_path(hash_seed_, path)));
        const auto owned = ephemerals_.find(session);
        if (owned == ephemerals_.end() || owned->second.erase(bytes{path}) == 0) {
            throw rows::corrupt_state{
                rows::table::ephemeral, path, "the row of an ephemeral node is missing"};
        }
        if (owned->second.empty()) {
            ephemerals_.erase(owned);
        }
        --ephemeral_count_;
    } else if (is_expiring(head)) {
        const path_hash hash = hash_path(hash_seed_, path);
        rows_.erase(rows::table::expiring, as_view(hash));
        expiring_.on_change(hash, &head, nullptr);
    }
}

} // namespace conclave::tree
