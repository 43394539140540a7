/// The space that the keys take with their history.
#pragma once

#include "server/core/etcd/kv/state/change.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::kv {

/// Counts the bytes of all changes that this server keeps, and holds what the quota must remember
/// over a restart: row `usage` of table `kv_meta`.
///
/// Each server removes compacted changes at its own time, so these values differ between servers.
/// They are not in the digest, and no result of an order depends on them.
///
/// Earlier versions neither read nor update the row. It therefore carries a stamp of the state that
/// it describes. If the row is missing or has another stamp, the changes are counted again in the
/// background.
class usage {
public:
    /// The state is empty until `load`.
    explicit usage(rows::write_buffer& rows) : rows_(rows), events_(rows) {}

    /// `stamp`: any bytes that change whenever a change is added or removed.
    /// @throws rows::corrupt_state
    void load(bytes_view stamp);
    void save(bytes_view stamp);

    // ---- size ----

    void add(std::size_t size);

    /// Also ends the alarm. Precondition: `is_counted`.
    void remove(std::size_t size);

    /// Continues to count. One step is one change.
    void count(std::size_t& steps);

    [[nodiscard]] bool is_counted() const { return !uncounted_from_; }

    /// Bytes; too few until `is_counted`.
    [[nodiscard]] std::int64_t size() const { return kept_.size; }

    /// @param found  the sum of the stored sizes of all changes
    /// @throws rows::corrupt_state if that contradicts `size`
    void check(std::int64_t found) const;

    // ---- for the quota ----

    /// True if the history has grown under a version whose quota did not count it.
    [[nodiscard]] bool is_exempt() const { return kept_.is_exempt; }

    void exempt() { kept_.is_exempt = true; }

    /// The quota that a refused write has exceeded; 0 if there is no such alarm.
    [[nodiscard]] std::int64_t alarm_quota() const { return kept_.alarm_quota; }

    void raise_alarm(std::int64_t quota) { kept_.alarm_quota = quota; }

    void end_alarm() { kept_.alarm_quota = 0; }

private:
    struct values {
        std::int64_t size{};
        bool is_exempt = false;
        std::int64_t alarm_quota{};
    };

    struct row {
        bytes_view stamp;
        values kept;

        static void fields(auto& archive, auto& record) {
            archive(record.stamp, record.kept.size, record.kept.is_exempt, record.kept.alarm_quota);
        }
    };

    rows::write_buffer& rows_;
    event_table events_;
    values kept_;
    std::optional<change_place> uncounted_from_; ///< nothing: all changes are counted
};

} // namespace conclave::kv
