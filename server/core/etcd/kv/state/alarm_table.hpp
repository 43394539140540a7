/// The alarms that clients have raised.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/outcome.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <vector>

namespace conclave::kv {

/// Row `alarms` of table `kv_meta`, with a copy in memory, because every write looks at it. The
/// alarms about the quota and a full disk are not among them.
class alarm_table {
public:
    static constexpr std::size_t count_max = 1024;

    /// @throws rows::corrupt_state
    explicit alarm_table(rows::write_buffer& rows);

    /// Carries out an order `set_alarm`.
    [[nodiscard]] outcome change(bytes_view request);

    /// NOSPACE stops the writes that need space, CORRUPT all writes of keys and leases.
    [[nodiscard]] error objection_to(const order& what) const;

    /// In the order in which they were raised.
    [[nodiscard]] const std::vector<alarm_member>& all() const { return raised_.alarms; }

    /// Zero without alarms.
    [[nodiscard]] rows::digest digest() const;

private:
    [[nodiscard]] bool has(alarm_type which) const;

    rows::write_buffer& rows_;
    alarm_response raised_; ///< as the row holds it
};

} // namespace conclave::kv
