/// Infers settings of ZooKeeper from its data. Many of them are flags of Java, so they are missing
/// in a copy of zoo.cfg.
#pragma once

#include "server/tools/from_zookeeper/takeover/settings.hpp"

#include <conclave/protocol.hpp>

#include <map>

namespace conclave::takeover {

/// Counts the entries of ACLs by the form of their ids, and the hard quotas. `sign` is 1 for a node
/// that is added, and -1 for one that is removed.
class setting_traces {
public:
    void count_entries(const std::vector<acl_record>& entries, int sign);
    void count_quota(bytes_view path, bytes_view data, int sign);

    /// Adds what contradicts the settings of the new server, or what it needs if they are unknown.
    void review(const std::optional<new_server>& server, findings& found) const;

private:
    void review_principals(const principal_rules& rules, findings& found) const;
    void review_digests(std::size_t own_size, findings& found) const;

    std::int64_t sasl_id_count_ = 0;
    std::int64_t with_host_count_ = 0;
    std::int64_t with_realm_count_ = 0;
    std::map<std::size_t, std::int64_t> digest_counts_; ///< by the size of the hash
    std::int64_t hard_quota_count_ = 0;
};

} // namespace conclave::takeover
