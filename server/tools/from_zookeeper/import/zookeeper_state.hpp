/// Keeps ZooKeeper's whole state in memory while it is imported.
#pragma once

#include "server/tools/from_zookeeper/import/zookeeper_database.hpp"

#include <unordered_map>
#include <vector>

namespace conclave::maintenance {

class zookeeper_state final : public zookeeper_database {
public:
    using node_map = std::unordered_map<bytes, zookeeper_node>;

    /// Applies the function of the same name to /zookeeper/config.
    void forget_own_configuration();

    /// What a server does when it has read everything: ephemerals whose session is gone go too, and
    /// the statistics of quotas are counted anew.
    void settle();

    /// ZooKeeper does this whenever it loads a snapshot, whose statistics may include later writes.
    void count_quotas();

    [[nodiscard]] const node_map& nodes() const { return nodes_; }

    [[nodiscard]] bool has_node(bytes_view path) const override {
        return nodes_.contains(bytes{path});
    }

    /// Paths of nodes whose ACL nothing has told, sorted.
    [[nodiscard]] std::vector<bytes> paths_without_acl() const;

    /// The sum over all nodes that ZooKeeper 3.6 and later write behind transactions (version 2 of
    /// it).
    [[nodiscard]] std::int64_t zookeeper_digest() const;

private:
    void insert_node(bytes path, zookeeper_node node) override;
    bool update_node(bytes_view path, node_change change) override;
    std::optional<std::int64_t> erase_node(bytes_view path) override;
    void count_quota(bytes_view limits_path);

    node_map nodes_;
    bool lacks_acls_ = false; ///< perhaps: a later transaction may have told them
};

} // namespace conclave::maintenance
