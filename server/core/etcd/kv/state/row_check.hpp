/// Checks all rows against each other.
#pragma once

#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/etcd/kv/state/link_balance.hpp"
#include "server/core/etcd/kv/state/member_table.hpp"
#include "server/core/etcd/kv/state/totals.hpp"
#include "server/core/etcd/kv/state/versions.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>

namespace conclave::kv {

/// Facts about a whole set of rows.
struct row_facts {
    std::int64_t revision{};
    std::int64_t compacted{};
    std::int64_t key_count{};
    std::int64_t live_size{}; ///< bytes of keys and values at the newest revision
    std::int64_t change_count{};
    std::int64_t lease_count{};
    rows::digest digest{};
    std::int64_t stored_size{}; ///< of all changes
    bool has_searched{};        ///< it had to follow each link, which is slow in a large file
};

/// Reads every row, and computes the totals again from the keys, leases and members. Slow: for
/// offline checks and tests.
class row_check {
public:
    /// @param swept  see `link_balance`
    /// @param after_row  called after each row, so that the caller can limit its memory
    row_check(
        rows::write_buffer& rows,
        const totals& expected,
        std::int64_t swept,
        function_ref<void()> after_row
    );

    /// @throws rows::corrupt_state if rows are damaged, missing or contradict each other
    [[nodiscard]] row_facts run();

private:
    void check_keys();
    void count_key(bytes_view key, const key_row& row);
    void check_changes();
    void check_leases();
    void check_members();
    void compare() const;

    // These follow each link, to name the row that is wrong.
    void search_links();
    void follow_key(bytes_view key, const key_record& record) const;
    void follow_change(const change_place& at, const event_record& change) const;
    void follow_attachments() const;

    versions versions_;
    lease_table leases_;
    member_table members_;
    const totals expected_;
    function_ref<void()> after_row_;

    link_balance links_;
    totals found_;
    std::int64_t change_count_ = 0;
    std::int64_t stored_size_ = 0;
    std::int64_t lease_count_ = 0;
    std::int64_t attached_key_count_ = 0;
};

} // namespace conclave::kv
