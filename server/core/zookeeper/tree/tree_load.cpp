/// Opening a tree: what is read at start, and the nodes that a new one has.
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/rows/missing_row.hpp"
#include "server/core/zookeeper/tree/meta_rows.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

namespace conclave::tree {

tree::tree(
    rows::write_buffer& rows, std::uint64_t fresh_hash_seed, std::optional<std::int64_t> now_ms
)
    : rows_(rows) {
    if (now_ms) {
        set_time(*now_ms, false);
    }
    const std::optional<bytes_view> seed = rows_.get(rows::table::meta, hash_seed_row);
    if (!seed) {
        rows::require_new(rows_, rows::table_owner::zookeeper, rows::table::meta, hash_seed_row);
        open_new(fresh_hash_seed);
        return;
    }
    hash_seed_ = rows::decode_checked<std::uint64_t>(rows::table::meta, hash_seed_row, *seed);
    load_counters();
    if (!find(root_path)) {
        throw rows::corrupt_state{rows::table::node, root_path, "the root is missing"};
    }
    load_ephemerals();
    load_expiring();
    load_quotas();
}

void tree::open_new(std::uint64_t fresh_hash_seed) {
    hash_seed_ = fresh_hash_seed;
    rows_.put(rows::table::meta, hash_seed_row, rows::encode_checked(hash_seed_));
    const auto add = [this](bytes_view path, const node_head& head, bytes_view acl) {
        insert_node(key_of(path), path, head, acl, bytes_view{});
    };
    // Nobody created these nodes, so their parents have counted no create (zookeeper-protocol 6:
    // cversion -1 and -2).
    node_head head;
    head.num_children = 1;
    add(root_path, head, {});
    head.num_children = 2;
    add(zookeeper_path, head, {});
    head.num_children = 0;
    add(quota_path, head, {});
    head.aversion = -1;
    bytes readable_by_all;
    jute::writer{readable_by_all}(std::vector{acl_record{permission::read, "world", "anyone"}});
    add(config_path, head, readable_by_all);
}

void tree::save_counters() {
    complete_digest();
    const counters_record record{node_count_, data_size_, digest_.high, digest_.low};
    rows_.put(rows::table::meta, counters_row, rows::encode_checked(record));
    if (rows_.is_of_tenant()) {
        rows_.put(rows::table::meta, stored_size_row, rows::encode_checked(stored_size_));
    }
}

void tree::load_counters() {
    const std::optional<bytes_view> row = rows_.get(rows::table::meta, counters_row);
    if (!row) {
        throw rows::corrupt_state{rows::table::meta, counters_row, "the row is missing"};
    }
    const auto record =
        rows::decode_checked<counters_record>(rows::table::meta, counters_row, *row);
    node_count_ = record.node_count;
    data_size_ = record.data_size;
    digest_ = {record.digest_high, record.digest_low};
    if (rows_.is_of_tenant()) {
        stored_size_ = rows::decode_checked<std::int64_t>(
            rows::table::meta,
            stored_size_row,
            rows_.get(rows::table::meta, stored_size_row).value_or("")
        );
    }
}

void tree::load_ephemerals() {
    rows_.scan(rows::table::ephemeral, {}, [&](bytes_view key, bytes_view path) {
        session_id session;
        jute::reader in{key};
        in(session);
        if (!in.ok() || in.rest() != as_view(hash_path(hash_seed_, path))) {
            throw rows::corrupt_state{rows::table::ephemeral, path, "key and path do not match"};
        }
        ephemerals_[session].emplace(path);
        ++ephemeral_count_;
        return true;
    });
}

void tree::load_expiring() {
    rows_.scan(rows::table::expiring, {}, [&](bytes_view key, bytes_view path) {
        const path_hash hash = hash_path(hash_seed_, path);
        if (key != as_view(hash)) {
            throw rows::corrupt_state{rows::table::expiring, path, "key and path do not match"};
        }
        const std::optional<node_view> node = find(path);
        if (!node) {
            throw rows::corrupt_state{rows::table::expiring, path, "there is no such node"};
        }
        expiring_.on_change(hash, nullptr, &node->head);
        return true;
    });
}

void tree::load_quotas() {
    for_each_descendant(quota_path, [&](bytes_view path, const loaded& found) {
        const bytes_view prefix = prefix_of_quota_limits(path);
        if (!prefix.empty()) {
            quotas_.arm(prefix, quota_limits::parse(found.node.data.value_or(bytes_view{})));
        }
    });
}

} // namespace conclave::tree
