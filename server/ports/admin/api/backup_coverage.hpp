/// Decides which downloads count as a backup of the server, and so reset the backup age.
#pragma once

#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/server.hpp"

namespace conclave::admin {

enum class backup_content {
    everything,
    znodes,       ///< a snapshot in ZooKeeper's format
    keys,         ///< a snapshot in etcd's format
    transactions, ///< of use only to a client that has the earlier ones, and confirms that
    tenant,
};

/// True if a download that begins now would have all data of the clients. Core thread.
/// @param is_current  a quorum has confirmed that the server has all acknowledged writes
[[nodiscard]] inline bool
counts_as_backup(const core::server& of, backup_content content, bool is_current) {
    const replica::service& znodes = of.zookeeper();
    const kv::state& keys = of.etcd().keys();
    const bool has_tenants = !of.tenants().listed().all().empty();
    switch (content) {
    case backup_content::everything:
        return is_current;
    case backup_content::znodes:
        return is_current && !has_tenants && keys.key_count() == 0 &&
               keys.access().users().empty() && keys.access().roles().empty();
    case backup_content::keys:
        return is_current && !has_tenants && !znodes.has_client_data();
    case backup_content::transactions:
    case backup_content::tenant:
        break;
    }
    return false;
}

} // namespace conclave::admin
