/// Shows that the rows of keys, changes and leases name each other correctly.
#pragma once

#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_row.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"

#include <vector>

namespace conclave::kv {

/// The row of a key has a link to its newest change and one to its attachment, and a change has a
/// link to the previous one. The tables have different orders, so following each link would read a
/// scattered page. But each change and attachment is the target of exactly one link. So a link adds
/// a hash of its target's fields to a sum, and the target subtracts it. Only links between changes
/// are followed, because they lack those fields.
///
/// Rows can be added in any order. The links that wait take at most 24 MiB.
class link_balance {
public:
    /// @param swept  the revision of the last compaction that has removed all its changes
    /// @param after_row  called after each row that this class reads
    link_balance(
        const event_table& events,
        std::int64_t compacted,
        std::int64_t swept,
        function_ref<void()> after_row
    )
        : events_(events), compacted_(compacted), swept_(swept), after_row_(after_row) {}

    void add_key(bytes_view key, const key_record& record);
    void add_attachment(lease_id to, bytes_view key);

    /// Precondition: `change.previous < at`. A cycle would balance without a key.
    void add_change(const change_place& at, const event_record& change);

    /// @return false if a link may be wrong. Sound rows give that too if a Txn has deleted a key
    /// and then changed it twice, because a compaction at its revision leaves the deletion without
    /// a link.
    [[nodiscard]] bool finish();

private:
    struct backward_link {
        std::int64_t revision{};
        std::uint32_t sub{};
        bool is_required{};
        std::uint64_t key_hash{};

        friend auto operator<=>(const backward_link&, const backward_link&) = default;
    };

    void follow_links();
    void prefetch_targets(std::size_t first) const;

    const event_table& events_;
    std::int64_t compacted_;
    std::int64_t swept_;
    function_ref<void()> after_row_;

    std::vector<backward_link> unfollowed_;
    std::uint64_t sum_ = 0;
    bool has_fault_ = false;
};

/// True if reads or watches after a compaction at `compacted` need the previous change.
[[nodiscard]] bool
needs_previous(const change_place& at, const event_record& change, std::int64_t compacted);

} // namespace conclave::kv
