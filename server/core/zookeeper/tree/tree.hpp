/// The znode tree: the applied state, and how a change transforms it.
#pragma once

#include "server/core/rows/steps.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/core/zookeeper/tree/change.hpp"
#include "server/core/zookeeper/tree/digest.hpp"
#include "server/core/zookeeper/tree/expiring_index.hpp"
#include "server/core/zookeeper/tree/node.hpp"
#include "server/core/zookeeper/tree/node_key.hpp"
#include "server/core/zookeeper/tree/quota.hpp"

#include <conclave/protocol.hpp>
#include <conclave/result.hpp>

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace conclave::tree {

/// The cost of preparing one change, and of applying it.
inline constexpr std::size_t steps_per_change = 3;

/// When and as what a change is applied; the same on every server.
struct apply_context {
    zxid at;
    std::int64_t time_ms{}; ///< wall clock of the leader when it prepared the transaction
};

/// Told of everything that can fire a watch, in the order of zookeeper-protocol 8.3, while a change
/// is applied. Port: the service implements it.
class change_listener {
public:
    virtual ~change_listener() = default;

    /// `acl` is that of the node (created: the new one, deleted: the one it had; children_changed:
    /// the parent's). Called when the tree shows the change already.
    virtual void on_event(event_type type, bytes_view path, bytes_view acl) = 0;
};

/// What a change answered.
struct change_result {
    bytes path; ///< of a create
    stat after; ///< of a create, set_data, set_acl
};

/// The quota that a path falls under.
struct quota_status {
    bytes_view prefix; ///< valid until the next apply
    quota_limits limits;
    std::optional<quota_usage>
        usage; ///< nothing if the statistics are missing or not to be understood
};

/// Owner: the service; core thread only. Knows no session but as owner of ephemerals, no watch, no
/// clock.
///
/// Invariants: every node but "/" has a parent; `num_children` of a node is the number of its
/// children; the reserved nodes exist; `digest()` is the sum over all nodes.
///
/// Every member that reads may throw `corrupt_state`: then nothing that this tree says can be
/// relied on any more.
class tree {
public:
    /// Opens the state in `rows`, which must outlive the tree; an empty table gets the initial
    /// nodes of zookeeper-protocol 7.2, and `fresh_hash_seed` (random, kept secret) for its keys.
    /// Loads the indexes that live in memory: ephemerals by session, expiring nodes, armed quotas.
    /// `now_ms` is the wall clock, by which nodes that expire are judged; nothing: their mtimes are
    /// believed.
    /// @throws corrupt_state
    tree(
        rows::write_buffer& rows,
        std::uint64_t fresh_hash_seed,
        std::optional<std::int64_t> now_ms = std::nullopt
    );

    /// For the nodes that expire; see `expiring_index::set_time`. Nothing that is replicated
    /// depends on it.
    void set_time(std::int64_t now_ms, bool sees_writes) {
        expiring_.set_time(now_ms, sees_writes);
    }

    /// Applies one change. Total: a change that does not fit the state (a bug, or damage) returns
    /// an error instead of touching anything, and the caller must treat that as divergence.
    /// Repeating a change at the same zxid changes nothing and fires nothing.
    [[nodiscard]] result<change_result>
    apply(const change& what, const apply_context& context, change_listener& listener);

    /// Removes an ephemeral of a session that ends, and fires the events of a delete. One that is
    /// gone is passed over.
    void remove_ephemeral(bytes_view path, const apply_context& context, change_listener& listener);

    /// Applying the change walks over all descendants of this path, unless `expect_total` precedes
    /// it. Empty if it walks over none, or over few.
    [[nodiscard]] static bytes_view subtree_counted_by(const change& what);

    /// Gives the next change the result of a `descendant_walk` of that subtree.
    void expect_total(const quota_usage& of_descendants) { expected_total_ = of_descendants; }

    /// The steps that large records have cost since the last call.
    [[nodiscard]] std::size_t take_extra_steps() {
        return 2 * std::exchange(written_size_, 0) / rows::bytes_per_step +
               std::exchange(parsing_steps_, 0);
    }

    /// Puts the counters and the digest into their row, for the checkpoint that is about to be
    /// frozen.
    void save_counters();

    /// Views are valid until the next apply or checkpoint. "" is another name of "/", as in
    /// ZooKeeper's reads.
    [[nodiscard]] std::optional<node_view> find(bytes_view path) const;

    /// See `rows::table_reader`. Empty paths are ignored.
    [[nodiscard]] rows::key_marks prefetch(std::span<const bytes_view> paths) const;

    [[nodiscard]] bool wants_prefetch(std::size_t path_count) const {
        return rows_.wants_prefetch(rows::table::node, path_count);
    }

    [[nodiscard]] rows::disk_turn& turn() const { return rows_.turn(); }

    /// `prefetch` of one node, if that pays. @return true if `find` would wait for the disk
    [[nodiscard]] bool begin_fetch(bytes_view path) const {
        return wants_prefetch(1) && prefetch({&path, 1}).any();
    }

    /// Names in ascending order (long names that begin alike: in some order), until the visitor
    /// returns false.
    void for_each_child(bytes_view path, function_ref<bool(bytes_view name)> visit) const;

    /// The children behind `after` (a name, which need not exist; empty: all), in the order of
    /// `for_each_child`, with their records, until the visitor returns false. Costs what it visits:
    /// the way to read a large family in pieces. Views are valid during the visit.
    void for_each_child_after(
        bytes_view path,
        bytes_view after,
        function_ref<bool(bytes_view name, const node_view& child)> visit
    ) const;

    /// Visits children in the order of their places, with their encoded records, until the visitor
    /// returns false. Each row, also an erased one, counts `row_count` down. It may pause for the
    /// disk.
    /// @param after  the place of the last row that was looked at; empty at first
    /// @param wanted  the part of each record that the visitor reads
    /// @return true if there are no more children
    [[nodiscard]] bool walk_children(
        bytes_view path,
        bytes& after,
        std::size_t& row_count,
        rows::value_part wanted,
        function_ref<bool(bytes_view name, bytes_view record)> visit
    ) const;

    /// Children are in the byte order of their places. The place of a short name is that name.
    [[nodiscard]] bytes place_of_child(bytes_view name) const;

    /// Paths of the session's ephemerals, ascending.
    [[nodiscard]] const std::set<bytes>& ephemerals_of(session_id session) const;

    /// Session -> paths, for `dump`.
    [[nodiscard]] const std::map<session_id, std::set<bytes>>& ephemerals() const {
        return ephemerals_;
    }

    /// Container and TTL nodes that may go at `now_ms`, by the clock of `set_time`
    /// (zookeeper-protocol 6), longest due first,
    /// at most `limit`; `container_never_used_ms` 0 = unused containers stay. Costs what it
    /// returns, however many nodes wait.
    [[nodiscard]] std::vector<bytes>
    reapable(std::int64_t now_ms, std::int64_t container_never_used_ms, std::size_t limit) const;

    /// The quota with the longest prefix that the path is at or below.
    [[nodiscard]] std::optional<quota_status> quota_of(bytes_view path) const;

    [[nodiscard]] bool has_quotas() const { return !quotas_.empty(); }

    [[nodiscard]] const quota_table& quotas() const { return quotas_; }

    /// As ZooKeeper reports it: the root counts twice.
    [[nodiscard]] std::int64_t node_count() const { return node_count_ + 1; }

    [[nodiscard]] std::int64_t ephemeral_count() const { return ephemeral_count_; }

    /// Paths and data, octets.
    [[nodiscard]] std::int64_t data_size() const { return data_size_; }

    /// Bytes of all paths and node records. Only a tenant other than `default` keeps this count.
    [[nodiscard]] std::int64_t stored_size() const { return stored_size_; }

    [[nodiscard]] rows::digest current_digest() const;

    /// Recomputes the digest from all nodes. Slow; for tests and verification.
    [[nodiscard]] rows::digest compute_digest() const;

private:
    /// `walk_children` that ends with the first row at or after `last_key`, if that is given.
    [[nodiscard]] bool walk_children_to(
        std::optional<bytes_view> last_key,
        bytes_view path,
        bytes& after,
        std::size_t& row_count,
        rows::value_part wanted,
        function_ref<bool(bytes_view name, bytes_view record)> visit
    ) const;

    /// Returns the name of the node that has this key. Only a long name needs its record.
    [[nodiscard]] bytes_view name_of_child(bytes_view parent, bytes_view key) const;

    [[nodiscard]] node_key key_of(bytes_view path) const {
        return {hash_seed_, path, rows_.key_size_max()};
    }

    /// A node with the row that it was read from.
    struct loaded {
        bytes_view record;
        node_view node;
    };

    void open_new(std::uint64_t fresh_hash_seed);
    void load_counters();
    void load_ephemerals();
    void load_expiring();
    void load_quotas();

    [[nodiscard]] std::optional<loaded> load(const node_key& key, bytes_view path) const;

    // The primitives: each keeps digest, counters and the index of expiring nodes true.
    void insert_node(
        const node_key& key,
        bytes_view path,
        const node_head& head,
        bytes_view acl,
        std::optional<bytes_view> data
    );
    void update_node(
        const node_key& key,
        bytes_view path,
        const loaded& before,
        const node_head& head,
        bytes_view acl,
        std::optional<bytes_view> data
    );
    void
    update_head(const node_key& key, bytes_view path, const loaded& before, const node_head& head);
    void remove_from_digest(bytes_view path, const loaded& before);
    void complete_digest() const;
    void erase_node(const node_key& key, bytes_view path, const loaded& before);
    void index_owner(bytes_view path, const node_head& head);
    void unindex_owner(bytes_view path, const node_head& head);

    using outcome = result<change_result>;
    outcome apply_one(const create_node& what, const apply_context&, change_listener&);
    outcome apply_one(const delete_node& what, const apply_context&, change_listener&);
    outcome apply_one(const set_data& what, const apply_context&, change_listener&);
    outcome apply_one(const set_acl& what, const apply_context&, change_listener&);
    outcome apply_one(const checked& what, const apply_context&, change_listener&);
    outcome apply_one(const set_metadata& what, const apply_context&, change_listener&);
    outcome remove(bytes_view path, const apply_context&, change_listener&);

    // Quotas (tree_quota.cpp). Called when the node has been written.
    void count_created(bytes_view path, std::optional<bytes_view> data, const apply_context&);
    void count_deleted(bytes_view path, std::int64_t data_size, const apply_context&);
    void
    count_written(bytes_view path, std::optional<bytes_view> data, std::int64_t growth, const apply_context&);
    void add_usage(bytes_view path, const quota_usage& growth, const apply_context&);
    void write_total(bytes_view prefix);
    void overwrite_data(bytes_view path, bytes_view data);

    // Slow visits of whole subtrees (tree_walk.cpp).
    using node_visitor = function_ref<void(bytes_view path, const loaded&)>;
    void for_each_child_node(bytes_view path, node_visitor visit) const;
    void for_each_descendant(bytes_view path, node_visitor visit) const;

    rows::write_buffer& rows_;
    std::uint64_t hash_seed_ = 0;
    std::int64_t node_count_ = 0;
    std::int64_t data_size_ = 0;
    std::int64_t stored_size_ = 0;
    // A large parent changes with each child, and is hashed only when the digest is needed.
    mutable rows::digest digest_; ///< of all nodes but the unhashed ones
    mutable std::set<bytes, std::less<>> unhashed_;
    std::map<session_id, std::set<bytes>> ephemerals_;
    std::int64_t ephemeral_count_ = 0;
    expiring_index expiring_;
    quota_table quotas_;
    std::size_t written_size_ = 0;
    std::size_t parsing_steps_ = 0;
    std::optional<quota_usage> expected_total_;
};

} // namespace conclave::tree
