/// The data of one tenant, in a form that does not depend on where it is stored.
#pragma once

#include "server/core/zookeeper/tree/node_walk.hpp"

namespace conclave::archive {

/// Yields the rows of sessions, znodes and keys. The key of a znode is its path, because row keys
/// would reveal the hash seed, with which a client could make paths collide.
class tenant_export {
public:
    using visitor = function_ref<void(rows::table in, bytes_view key, bytes_view value)>;

    /// Both must not change, and outlive this.
    tenant_export(const rows::write_buffer& tables, const tree::tree& nodes)
        : rows_(tables), nodes_(nodes) {}

    /// Visits about a mebibyte. @return false at the end
    /// @throws rows::corrupt_state
    [[nodiscard]] bool next(visitor visit);

private:
    const rows::write_buffer& rows_;
    const tree::tree& nodes_;
    tree::node_walk walk_{"/"};
    std::size_t table_index_ = 0;
    bytes next_key_;
};

/// The first bytes of the backup of a tenant, as a server sends it (docs/formats/tenants.md).
inline constexpr bytes_view tenant_stream_magic = "CONCTNT1";

/// It follows the magic, in a buffer.
struct tenant_stream_head {
    zxid at;
    std::int64_t time_ms = 0;
    bytes secret; ///< of a cluster that is restored from it
    rows::digest of_nodes;

    static void fields(auto& archive, auto& head) {
        archive(head.at, head.time_ms, head.secret, head.of_nodes.high, head.of_nodes.low);
    }
};

/// In the place of a table number, after the last row.
inline constexpr std::uint8_t tenant_stream_end = 255;

} // namespace conclave::archive
