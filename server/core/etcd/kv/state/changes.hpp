/// Changes keys and leases, and keeps count.
#pragma once

#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/kv_messages.hpp"
#include "server/core/etcd/kv/state/event_table.hpp"
#include "server/core/etcd/kv/state/key_table.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/etcd/kv/state/totals.hpp"
#include "server/core/etcd/kv/state/usage.hpp"

#include <conclave/types.hpp>

namespace conclave::kv {

/// Carries out the changes of one order after the other.
///
/// All changes of an order have the revision after the newest finished one. They are in the rows at
/// once, and `finished` does not show them until `finish`.
class changes {
public:
    changes(rows::write_buffer& rows, const totals& finished, usage& used)
        : keys_(rows)
        , events_(rows)
        , leases_(rows)
        , usage_(used)
        , finished_(finished)
        , next_(finished) {}

    // ---- the state ----

    /// As of the newest finished order.
    [[nodiscard]] const totals& finished() const { return finished_; }

    /// The revision that an operation of the current order sees.
    [[nodiscard]] std::int64_t revision() const {
        return finished_.revision + (change_count_ != 0 ? 1 : 0);
    }

    /// The number of keys that an operation of the current order sees.
    [[nodiscard]] std::int64_t key_count() const { return next_.key_count; }

    // ---- checks before a Put ----

    /// Whether the lease of the request exists.
    [[nodiscard]] error check_lease(const put_request& what) const;

    /// Whether a key exists whose value or lease is to stay, and whether there is room for the key.
    [[nodiscard]] error check_key(const put_request& what) const;

    // ---- changes ----

    /// Precondition: the checks have passed.
    /// @param answer  gets the previous key, if the request asks for it; may be null
    void put(const put_request& what, bytes* answer);

    /// Precondition: the key exists, as `before` says.
    void remove(bytes_view key, const key_record& before);

    /// See `state::adopt`.
    [[nodiscard]] error adopt(const change& what, bool is_compacted);

    [[nodiscard]] error compact(std::int64_t revision);

    /// See `state::skip_revisions`. Precondition: no order is under way.
    void skip_revisions(std::int64_t count);

    [[nodiscard]] error grant(const granted_lease& lease);

    /// Precondition: the lease exists, and no key is attached to it.
    void revoke(const granted_lease& lease);

    /// Accounts for a row of a member that was written in place of another one.
    void replace_member(bytes_view before, bytes_view now);

    /// Accounts for a changed share in the digest, of rows that another class writes.
    void replace_share(const rows::digest& before, const rows::digest& now) {
        next_.contents -= before;
        next_.contents += now;
    }

    /// Ends the current order.
    void finish();

    // ---- an order that is finished after a restart ----

    struct unfinished {
        totals next;
        std::uint32_t change_count{};

        static void fields(auto& archive, auto& record) {
            archive(record.next, record.change_count);
        }
    };

    [[nodiscard]] unfinished reached() const { return {next_, change_count_}; }

    void resume(const unfinished& from) {
        next_ = from.next;
        change_count_ = from.change_count;
    }

private:
    [[nodiscard]] change_place next_place() { return {finished_.revision + 1, change_count_++}; }

    /// The revision is the next one, whatever `changed` says.
    void write(const key_value& changed, const std::optional<key_record>& before);
    void write_deletion(bytes_view key, const std::optional<key_record>& before);
    void move_lease(bytes_view key, lease_id from, lease_id to);

    key_table keys_;
    event_table events_;
    lease_table leases_;
    usage& usage_;
    totals finished_;
    totals next_; ///< with the changes of the current order, except for the revision
    std::uint32_t change_count_ = 0;
};

} // namespace conclave::kv
