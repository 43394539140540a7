/// The steps of a load, as the admin endpoint takes them (decision 29).
#pragma once

#include "server/core/entries/tenant_entry.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/tools/commands/admin_client.hpp"

namespace conclave {

/// The tenant that a load replaces.
struct load_target {
    tenant_id id;
    bool has_data = false;
    std::int64_t revision = 0;
    std::int64_t size_max = 0;
    std::vector<std::string> own_backups; ///< the cluster ids in backups that it was part of
};

/// Repeats each step while the servers have no leader or are busy. All functions throw
/// `std::runtime_error` with a sentence for the operator.
class load_transfer {
public:
    load_transfer(std::vector<admin_address> servers, std::string tenant);

    [[nodiscard]] load_target describe_target();

    /// Sends all rows, and publishes them with the facts in `publication`. After a failure, it
    /// aborts the load.
    void
    send(tenant_id replaced, const rows::write_buffer& tables, entries::tenant_load publication);

private:
    void send_rows(const rows::write_buffer& tables, entries::tenant_load& step);
    void take(const entries::tenant_load& step);
    bytes persist(const std::string& body);

    admin_client servers_;
    std::string tenant_;
    std::string keep_alive_;       ///< the first step, once it is taken
    bool is_answer_final_ = false; ///< the last failure was a decision of the servers
};

} // namespace conclave
