/// The zxids that the clients of a tenant other than `default` see (decision 28).
#pragma once

#include "server/core/rows/write_buffer.hpp"

namespace conclave::zookeeper {

/// The log is shared, but a reply shows only the tenant's own newest entry. Data that has moved in
/// may have higher zxids than the log, so the tenant's epochs can be ahead of those of the log.
struct tenant_zxids {
    zxid newest;
    zxid resumable_from{};  ///< a client that has seen less knows a state that was undone
    std::uint32_t lead = 0; ///< in epochs

    /// @throws rows::corrupt_state if the row is missing or damaged
    [[nodiscard]] static tenant_zxids read(const rows::write_buffer& of_tenant);
    void write(rows::write_buffer& of_tenant) const;

    /// Moves to the entry `at`, and beyond `seen`.
    void advance(zxid at, zxid seen = {});

    /// The whole cluster was restored, and continues in that epoch.
    void jump_after_restore(epoch first);

    [[nodiscard]] zxid shown(zxid of_log) const {
        return {epoch{of_log.in_epoch().value + lead}, of_log.counter()};
    }

    static void fields(auto& archive, auto& row) {
        archive(row.newest, row.resumable_from, row.lead);
    }
};

} // namespace conclave::zookeeper
