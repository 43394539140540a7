/// Keeps ZooKeeper's nodes and sessions in the rows of a Conclave checkpoint.
#pragma once

#include "server/core/zookeeper/tree/quota.hpp"
#include "server/core/zookeeper/tree/tree_filling.hpp"
#include "server/tools/from_zookeeper/takeover/census.hpp"
#include "server/tools/maintenance/checkpoint_builder.hpp"

#include <map>
#include <set>
#include <unordered_map>

namespace conclave::takeover {

/// Sums over all nodes that each change keeps up to date, so that nothing has to visit the tree.
struct node_totals {
    std::uint64_t zookeeper_digest = 0;
    census counted;

    static void fields(auto& archive, auto& record) {
        archive(record.zookeeper_digest, record.counted);
    }
};

/// After `flush`, the rows depend only on the state of the old ensemble: not on the server that
/// sent the snapshot, nor on when it did. Memory: sessions, paths of ephemerals, and unsaved rows.
///
/// Members throw `refusal` if the checkpoint cannot be written, and `rows::corrupt_state`.
class stored_nodes final : public maintenance::zookeeper_database {
public:
    /// Continues with the rows of `checkpoint`, which have these totals; without totals, fills an
    /// empty checkpoint. `checkpoint` must outlive this.
    stored_nodes(maintenance::checkpoint_builder& checkpoint, std::optional<node_totals> saved);

    [[nodiscard]] bool has_node(bytes_view path) const override;

    /// Ends the filling: the transactions that repair a fuzzy snapshot are applied.
    /// @return an error if the nodes do not form a tree
    [[nodiscard]] result<void, std::string> complete();

    [[nodiscard]] bool is_complete() const { return is_complete_; }

    /// Writes what is derived into the rows: numbers of children, statistics of quotas, counters.
    void flush();

    [[nodiscard]] const node_totals& totals() const { return totals_; }

    /// Conclave's digest of the tree, plus one of the sessions. Valid after `flush`.
    [[nodiscard]] rows::digest digest() const;

private:
    struct stored_node {
        maintenance::zookeeper_node node;
        std::int32_t child_count = 0;
    };

    void insert_node(bytes path, maintenance::zookeeper_node node) override;
    bool update_node(bytes_view path, node_change change) override;
    std::optional<std::int64_t> erase_node(bytes_view path) override;
    void on_session_added(std::int64_t id, std::int32_t timeout_ms) override;
    void on_session_removed(std::int64_t id, std::int32_t timeout_ms) override;

    /// Each change of a node takes it out of the rows and the totals, and puts it in again.
    std::optional<stored_node> take(bytes_view path);
    void put(bytes_view path, stored_node stored);
    void count(bytes_view path, const maintenance::zookeeper_node& node, int sign);
    void count_quota(bytes_view statistics_path);
    void count_all_quotas();
    void count_traces();
    void flush_child_counts();

    maintenance::checkpoint_builder& checkpoint_;
    tree::tree_filling rows_;
    bool is_complete_;
    node_totals totals_;
    rows::digest session_digest_;
    /// Children that the row of their parent does not count yet. While a fuzzy snapshot is being
    /// repaired, the parent may be missing for a while.
    std::unordered_map<bytes, std::int32_t> uncounted_children_;
    std::set<bytes, std::less<>> without_acl_;
    std::map<bytes, tree::quota_usage, std::less<>> quota_usage_; ///< by prefix
    std::set<bytes> changed_quotas_;
};

} // namespace conclave::takeover
