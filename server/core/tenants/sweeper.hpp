/// Removes the rows of deleted tenants in the background.
#pragma once

#include "server/core/replica/host.hpp"
#include "server/core/tenants/directory.hpp"

namespace conclave::tenants {

/// It keeps no progress on disk: after a restart it finds the rows that are left.
/// Owner: the router; core thread only.
class sweeper {
public:
    /// All must outlive this.
    sweeper(directory& listed, rows::write_buffer& rows, replica::host& host)
        : directory_(listed), rows_(rows), host_(host) {}

    [[nodiscard]] bool has_work() const;

    /// Precondition: `has_work`.
    void work();

    /// A checkpoint has taken the rows that were removed so far.
    void on_save() { unsaved_size_ = 0; }

private:
    [[nodiscard]] bool has_swept_enough() const;
    [[nodiscard]] bool sweep_table(rows::table in);
    void finish_tenant();

    directory& directory_;
    rows::write_buffer& rows_;
    replica::host& host_;
    replica::account account_{.requester = rows::requester::compaction};
    tenant_id current_; ///< 0: none
    std::size_t table_index_ = 0;
    bytes next_key_;
    std::size_t unsaved_size_ = 0;
    std::size_t freed_size_ = 0; ///< since it last asked for a smaller file
};

} // namespace conclave::tenants
