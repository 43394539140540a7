/// The names and addresses that the members of the ensemble have published for clients.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <optional>

namespace conclave::kv {

/// Rows of table `kv_meta`. Has no state of its own. A damaged row is thrown as
/// `rows::corrupt_state`. Views are valid until the row is written, and until the next checkpoint.
class member_table {
public:
    explicit member_table(rows::write_buffer& rows) : rows_(rows) {}

    /// The message as the member has published it; empty if it has not.
    [[nodiscard]] bytes_view find_encoded(std::uint64_t id) const;
    [[nodiscard]] std::optional<member> find(std::uint64_t id) const;
    void put(std::uint64_t id, bytes_view encoded);

    /// Visits all members in ascending order of their ids.
    void for_each(function_ref<void(bytes_view encoded)> visit) const;

private:
    rows::write_buffer& rows_;
};

} // namespace conclave::kv
