/// Counts which features the data of a ZooKeeper ensemble uses.
#pragma once

#include "server/tools/from_zookeeper/import/zookeeper_database.hpp"
#include "server/tools/from_zookeeper/takeover/setting_traces.hpp"
#include "server/tools/from_zookeeper/takeover/settings.hpp"

#include <string>
#include <vector>

namespace conclave::takeover {

struct census {
    struct scheme_use {
        bytes scheme;
        std::int64_t node_count = 0;

        static void fields(auto& archive, auto& record) {
            archive(record.scheme, record.node_count);
        }
    };

    std::int64_t node_count = 0;
    std::int64_t data_size = 0; ///< of paths and data
    std::int64_t ephemeral_count = 0;
    std::int64_t ttl_count = 0;
    std::int64_t largest_size = 0; ///< forgotten when that node is removed
    bytes largest_path;
    std::vector<scheme_use> schemes; ///< of ACLs
    setting_traces traces;           ///< not stored; a copy that is opened counts them again

    static void fields(auto& archive, auto& record) {
        archive(record.node_count, record.data_size, record.ephemeral_count, record.ttl_count);
        archive(record.largest_size, record.largest_path, record.schemes);
    }

    /// `sign` is 1 for a node that is added, and -1 for one that is removed.
    void count(bytes_view path, const maintenance::zookeeper_node& node, int sign);

    /// Compares the data with what the new server supports. Without its configuration, the notes
    /// say what that must contain.
    [[nodiscard]] findings review(const std::optional<new_server>& server) const;
};

/// Takes the census of a snapshot, and keeps no node.
class snapshot_census final : public maintenance::zookeeper_database {
public:
    [[nodiscard]] bool has_node(bytes_view) const override { return true; }

    [[nodiscard]] const census& counted() const { return counted_; }

private:
    void insert_node(bytes path, maintenance::zookeeper_node node) override {
        counted_.count(path, node, 1);
    }

    bool update_node(bytes_view, node_change) override { return false; }

    std::optional<std::int64_t> erase_node(bytes_view) override { return std::nullopt; }

    census counted_;
};

} // namespace conclave::takeover
