/// Answers the calls that list leases, or the keys of a lease.
#pragma once

#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/etcd/kv/state/versions.hpp"

#include <deque>

namespace conclave::kv {

/// Writes the keys that a lease had at one revision, in steps.
///
/// The table shows only the present attachments. So the walk leaves out the keys that have changed
/// since, and then finds in the history those that had the lease before their first change.
class lease_keys_walk {
public:
    using key_check = function_ref<error(bytes_view key)>;

    lease_keys_walk(lease_id of, std::int64_t revision) : lease_(of), revision_(revision) {}

    /// Appends the field `keys` of the response. The history after the revision must be kept.
    /// @param changed_up_to  no change is newer than this revision
    /// @param check_read  checks each key from the history, since the check of the call has
    ///                    covered only the table
    /// @return true once the response is complete, or refused
    [[nodiscard]] bool work(
        const versions& from,
        const lease_table& leases,
        std::int64_t changed_up_to,
        key_check check_read,
        bytes& answer,
        std::size_t& steps
    );

    [[nodiscard]] error refused() const { return refused_; }

private:
    struct written_key {
        std::uint32_t end{}; ///< in the answer
        std::uint32_t size{};
    };

    [[nodiscard]] bool is_unchanged(const versions& from, bytes_view key, std::size_t& steps) const;
    [[nodiscard]] bool
    had_lease(const versions& from, const event_record& first, std::size_t& steps) const;
    [[nodiscard]] bool
    add_missed(const versions& from, key_check check_read, bytes& answer, std::size_t& steps);

    lease_id lease_;
    std::int64_t revision_;
    bytes next_key_;
    std::deque<written_key> written_;           ///< from the table, so ascending
    std::optional<std::int64_t> last_revision_; ///< of the history, once the table is read
    change_place next_change_{revision_ + 1, 0};
    error refused_ = error::none;
};

/// Writes all leases, in steps. Leases have no revisions, so one that is granted or revoked
/// meanwhile may be listed or not.
class lease_list_walk {
public:
    /// `user`: an encoded `caller`. As in etcd, it must be able to read the keys of all leases.
    explicit lease_list_walk(bytes_view user) : user_(user) {}

    /// Appends the field `leases` of the response. @return true once it is complete, or refused
    [[nodiscard]] bool
    work(const access_table& access, const lease_table& leases, bytes& answer, std::size_t& steps);

    [[nodiscard]] error refused() const { return refused_; }

private:
    bytes user_;
    lease_id after_;
    error refused_ = error::none;
};

} // namespace conclave::kv
