#include "server/tools/from_zookeeper/import/zookeeper_state.hpp"

#include "server/core/zookeeper/tree/quota.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/path.hpp>

#include <algorithm>
#include <utility>

namespace conclave::maintenance {

void zookeeper_state::insert_node(bytes path, zookeeper_node node) {
    lacks_acls_ = lacks_acls_ || node.acl == nullptr;
    nodes_.insert_or_assign(std::move(path), std::move(node));
}

bool zookeeper_state::update_node(bytes_view path, node_change change) {
    const auto found = nodes_.find(bytes{path});
    if (found != nodes_.end()) {
        change(found->second);
    }
    return found != nodes_.end();
}

std::optional<std::int64_t> zookeeper_state::erase_node(bytes_view path) {
    const auto erased = nodes_.extract(bytes{path});
    return erased ? std::optional{erased.mapped().owner} : std::nullopt;
}

void zookeeper_state::forget_own_configuration() {
    update_node(tree::config_path, [](zookeeper_node& node) {
        maintenance::forget_own_configuration(node);
    });
}

void zookeeper_state::settle() {
    remove_orphans();
    count_quotas();
}

void zookeeper_state::count_quotas() {
    std::vector<bytes> limits;
    for (const auto& [path, node] : nodes_) {
        if (!tree::prefix_of_quota_limits(path).empty()) {
            limits.push_back(path);
        }
    }
    for (const bytes& path : limits) {
        count_quota(path);
    }
}

std::vector<bytes> zookeeper_state::paths_without_acl() const {
    std::vector<bytes> found;
    if (!lacks_acls_) {
        return found;
    }
    for (const auto& [path, node] : nodes_) {
        if (node.acl == nullptr) {
            found.push_back(path);
        }
    }
    std::sort(found.begin(), found.end());
    return found;
}

void zookeeper_state::count_quota(bytes_view limits_path) {
    const bytes_view prefix = tree::prefix_of_quota_limits(limits_path);
    const auto statistics = nodes_.find(tree::quota_stats_path(prefix));
    if (statistics == nodes_.end()) {
        return;
    }
    tree::quota_usage usage;
    for (const auto& [path, node] : nodes_) {
        if (path::is_at_or_below(path, prefix)) {
            const std::size_t size = node.data ? node.data->size() : 0;
            usage = usage + tree::quota_usage{1, static_cast<std::int64_t>(size)};
        }
    }
    auto record = tree::quota_record::parse(statistics->second.data.value_or(bytes{}));
    if (record) {
        record->set("count", usage.count);
        record->set("bytes", usage.bytes);
        statistics->second.data = record->to_text();
    }
}

std::int64_t zookeeper_state::zookeeper_digest() const {
    std::uint64_t sum = 0;
    for (const auto& [path, node] : nodes_) {
        sum += digest_of(path, node);
    }
    return static_cast<std::int64_t>(sum);
}

} // namespace conclave::maintenance
