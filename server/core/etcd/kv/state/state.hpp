/// The keys of etcd clients with their history, and the leases that they are attached to.
#pragma once

#include "server/core/etcd/kv/messages/cluster_messages.hpp"
#include "server/core/etcd/kv/messages/error.hpp"
#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/etcd/kv/state/access_table.hpp"
#include "server/core/etcd/kv/state/change.hpp"
#include "server/core/etcd/kv/state/lease_table.hpp"
#include "server/core/etcd/kv/state/outcome.hpp"
#include "server/core/etcd/kv/state/row_check.hpp"
#include "server/core/rows/digest.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <memory>
#include <optional>

namespace conclave::kv {

class usage;

/// The state machine that etcd clients see, in rows of its own (docs/formats/checkpoint.md).
///
/// Writes are orders: the history contains them as their client asked for them, and each server
/// carries them out here. The result depends on the state and the order alone, so servers that have
/// applied the same orders answer alike. Any bytes have a result.
///
/// An order may change a million keys. Work is therefore counted in steps, of which one is about a
/// key, and the caller decides how many to take at a time. Until an order is finished, reads see
/// the revision before it, and the orders after it wait.
///
/// Every function may throw `rows::corrupt_state` if a row is damaged. Nothing that this state says
/// can be relied on then.
///
/// Owner: `etcd::service`, or `core::applied_state`; core thread only.
class state {
public:
    /// Continues with the rows that exist; `rows` must outlive this.
    /// @param answer_size_max  the order of a larger answer ends with `applied_without_answer`
    explicit state(rows::write_buffer& rows, std::size_t answer_size_max = default_answer_size_max);
    ~state();
    state(const state&) = delete;
    state& operator=(const state&) = delete;

    // ---- writes ----

    /// Takes the next order of the history, which is at `at`, and carries it out if `steps`
    /// suffice. They are counted down.
    /// @return nothing if it is unfinished or waits for another one: `work` continues it
    [[nodiscard]] std::optional<outcome>
    apply(zxid at, const order& what, bool wants_answer, std::size_t& steps);

    struct finished_order {
        zxid at;
        outcome result;
    };

    /// Continues with unfinished orders until one is finished or no steps are left.
    [[nodiscard]] std::optional<finished_order> work(std::size_t& steps);

    /// Finishes all orders at once, for callers that have no clients.
    void finish_orders();

    [[nodiscard]] bool has_unfinished() const;
    void for_each_unfinished(function_ref<void(zxid at, const order& each)> visit) const;

    /// Bytes of the orders that are unfinished.
    [[nodiscard]] std::size_t unfinished_size() const;

    /// Writes everything into the rows that is kept outside of them. To be called before each
    /// checkpoint. An unfinished order continues from there after a restart.
    void save();

    // ---- what it holds ----

    /// False until the first order, which is `begin`. Until then the state is empty and has no
    /// rows.
    [[nodiscard]] bool is_active() const;

    /// The revision of the newest finished order; 1 in an empty store.
    [[nodiscard]] std::int64_t revision() const;

    /// Older revisions cannot be read; 0 if all can.
    [[nodiscard]] std::int64_t compacted() const;

    [[nodiscard]] std::int64_t key_count() const;

    /// Bytes of keys and values that can be read at the newest revision.
    [[nodiscard]] std::int64_t live_size() const;

    /// Bytes of all changes that this server keeps: the keys with their history. The quota limits
    /// this size.
    [[nodiscard]] std::int64_t stored_size() const;

    [[nodiscard]] usage& used();

    /// See `kv::space_needed`.
    [[nodiscard]] std::int64_t space_needed(method what, bytes_view request) const;

    /// Equal on all servers that have finished the same orders; zero if it is not active.
    [[nodiscard]] rows::digest digest() const;

    /// See `rows::table_reader`. With `with_values`, it includes the newest values of the keys.
    [[nodiscard]] rows::key_marks
    prefetch(std::span<const bytes_view> keys, bool with_values) const;

    [[nodiscard]] bool wants_prefetch(std::size_t key_count) const;

    /// All work pauses before rows on disk if this allows it, and is continued by the next call.
    [[nodiscard]] rows::disk_turn& turn() const;

    /// True if a `prefetch` now checks which rows are on disk.
    [[nodiscard]] bool may_be_on_disk() const { return wants_prefetch(0); }

    /// True if it pays to gather reads for a `prefetch`.
    [[nodiscard]] bool is_large() const { return wants_prefetch(2); }

    // ---- leases ----

    [[nodiscard]] std::optional<granted_lease> find_lease(lease_id which) const;

    /// Visits all leases in ascending order of their ids, negative ones last.
    void for_each_lease(function_ref<void(const granted_lease& each)> visit) const;

    /// Visits the keys that are attached to a lease, in ascending order. An unfinished order shows
    /// here already.
    void for_each_key_of(lease_id which, function_ref<void(bytes_view key)> visit) const;

    // ---- members ----

    /// The message that a member has published about itself. Views are valid until the next write.
    [[nodiscard]] std::optional<member> find_member(std::uint64_t id) const;

    /// Visits all members that have published something, in ascending order of their ids.

    // ---- users and roles ----

    [[nodiscard]] const access_table& access() const;

    /// See `kv::check_rights`. `apply` does this for orders.
    [[nodiscard]] error check_rights(method what, bytes_view user, bytes_view request) const;

    /// The alarms that clients have raised. Valid until the next write.
    [[nodiscard]] const std::vector<alarm_member>& alarms() const;

    // ---- history ----

    /// Visits the changes from `from` on up to the newest finished revision, in their order, until
    /// the visitor returns false. Precondition: `from.revision` is above `compacted()`, or equal to
    /// it; then some changes of that revision may be missing. Views are valid during the visit.
    void for_each_change(change_place from, function_ref<bool(const change& each)> visit) const;

    /// The key as it was at the revision before the change. Nothing if it did not exist, if the
    /// change created it, or if that revision is compacted and below `kept`, a result of `keep`.
    /// Views are valid until the next write.
    [[nodiscard]] std::optional<key_value>
    before(const change& which, const std::int64_t* kept = nullptr) const;

    /// Keeps everything that can be read at that revision while the result lives, also after a
    /// compaction. Precondition: the revision is not below `compacted()`.
    [[nodiscard]] std::shared_ptr<const std::int64_t> keep(std::int64_t revision) const;

    // ---- compaction ----

    /// Removes rows that a compaction has made needless. Each server does it at its own time.
    /// Before that, it counts the history that an earlier version has written.
    /// @return false if there is nothing more to do
    bool sweep(std::size_t& steps);

    [[nodiscard]] bool has_to_sweep() const;

    /// The same, until the end of the pass over the history that covers that revision.
    [[nodiscard]] bool has_to_sweep_for(std::int64_t revision) const;

    /// Estimates the bytes of the pages that sweeping has changed since the last `save`.
    [[nodiscard]] std::size_t swept_page_size() const;

    /// Skips to a revision that follows from the first epoch after a restore, and so exceeds those
    /// of the history that was lost (decision 6). See `skip_revisions`. A state that is not active
    /// gets the epoch as the request of `begin` instead.
    void jump_after_restore(epoch first);

    // ---- offline work ----

    /// Raises the revision by `count` and counts everything before as compacted. Clients that have
    /// seen later revisions of a state that is lost then notice it, and read their keys again. Keys
    /// and leases stay. No effect if it is not active. Precondition: no order is unfinished.
    void skip_revisions(std::int64_t count);

    /// Raises the revision of users and roles to that of another store. Precondition: this state is
    /// active, and no order is unfinished.
    void adopt_access_revision(std::uint64_t revision);

    /// Adds a change of another store at the place that it has there, and advances to its revision.
    /// Its lease need not exist yet. Precondition: this state is active, no order is unfinished,
    /// and the place is after all others.
    /// @param is_compacted  earlier changes of the key may be missing; the caller then compacts
    /// @return `corrupt` if it cannot follow the last change of its key, or the error of a Put
    [[nodiscard]] error adopt(const change& what, bool is_compacted);

    /// Reads every row and compares them with each other. Slow.
    /// @param after_row  called after each row, so that the caller can limit its memory
    /// @throws rows::corrupt_state  naming the row, if something is wrong
    row_facts check_rows(function_ref<void()> after_row) const;

private:
    friend class inspection;
    friend class reading;
    friend class txn_cost;
    class content;
    std::unique_ptr<content> content_;
};

} // namespace conclave::kv
