/// A state of ours as a snapshot file of ZooKeeper's.
#pragma once

#include "server/core/rows/tables.hpp"

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <memory>
#include <string>

namespace conclave::archive {

/// The database id in such a file. ZooKeeper writes -1, and accepts any number. An export is
/// consistent at one zxid and needs no log.
inline constexpr std::int64_t exported_database = 0x636f6e636c617665; // "conclave"

/// Makes the file part by part. Memory: the distinct ACLs, what a tree keeps in memory anyway
/// (ephemerals, containers, quotas), and one part.
///
/// Every node comes with its whole stat, and every session; passwords of sessions and the keys of
/// etcd clients are not part of such a file.
class zookeeper_export {
public:
    /// `tables` must not change, and outlive this. Reads nothing yet.
    explicit zookeeper_export(rows::table_reader& tables);

    zookeeper_export(const zookeeper_export&) = delete;
    zookeeper_export& operator=(const zookeeper_export&) = delete;
    ~zookeeper_export();

    /// Appends the next part, about a mebibyte. @return  false at the end
    [[nodiscard]] result<bool, std::string> next(bytes& out);

private:
    class writing;

    rows::table_reader& tables_;
    std::unique_ptr<writing> writing_; ///< once it has begun
    bool is_complete_ = false;
};

} // namespace conclave::archive
