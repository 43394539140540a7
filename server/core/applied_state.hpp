/// The replicated state, and how an entry of the history changes it.
#pragma once

#include "server/core/etcd/kv/state/state.hpp"
#include "server/core/replica/history_row.hpp"
#include "server/core/rows/write_buffer.hpp"
#include "server/core/zookeeper/service/writes.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "conclave/function_ref.hpp"
#include "conclave/result.hpp"
#include "conclave/types.hpp"

namespace conclave::replica {

/// Why an entry cannot be applied.
struct misfit {
    std::string reason;
    /// Set if only a change of the tree was refused: this server or the one that prepared the
    /// change has diverged. Not set if the entry cannot be decoded.
    errc refused_with = errc::ok;
};

/// Everything that committed entries change, in rows that a checkpoint keeps: the tree, the keys of
/// etcd clients, the sessions, the members of the ensemble and how far the history is applied. This
/// is the place where the state machines meet.
///
/// Invariant: servers that applied the same entries have equal states. Nothing but the entries, in
/// their order, has an influence on it; time and randomness only on what no client can see.
/// Users: the replica, and offline tools that replay a backup.
class applied_state {
public:
    /// Continues with the state that `rows` hold; `rows` must outlive this.
    /// `fresh_hash_seed`: for the keys of rows, if there is no state yet. `now_ms`: see
    /// `tree::tree`.
    /// @throws rows::corrupt_state if a row is damaged
    explicit applied_state(
        rows::write_buffer& rows,
        std::uint64_t fresh_hash_seed = 0,
        std::optional<std::int64_t> now_ms = std::nullopt
    );

    // ---- entries ----

    /// Applies the next committed entry. A write in it is answered by the result. Events go to
    /// `listener`.
    [[nodiscard]] result<write_result, misfit>
    apply(const zab::entry& next, tree::change_listener& listener);

    /// The same for an entry whose body the caller knows decoded.
    [[nodiscard]] result<write_result, misfit>
    apply(const zab::entry& next, const transaction& what, tree::change_listener& listener);

    /// The same for a write of an etcd client. It may take more than `steps`, and then continues in
    /// `work_on_orders`; all other entries can be applied in the meantime.
    /// @return nothing if it is unfinished
    [[nodiscard]] std::optional<kv::outcome>
    apply(const zab::entry& next, const kv::order& what, bool wants_answer, std::size_t& steps);

    [[nodiscard]] std::optional<kv::state::finished_order> work_on_orders(std::size_t& steps) {
        return keys_.work(steps);
    }

    /// Removes rows of old revisions. @return false if there are none left to remove
    bool sweep_keys(std::size_t& steps) { return keys_.sweep(steps); }

    /// See `kv::state::skip_revisions`.
    void skip_revisions(std::int64_t count) { keys_.skip_revisions(count); }

    /// The members until an entry names them: the configuration does.
    void found(const zab::membership& founders);

    // ---- checkpoints ----

    /// Writes what is kept outside of the rows into them, and hands all changes since the last
    /// checkpoint over to a new one.
    [[nodiscard]] std::shared_ptr<const rows::change_set> freeze();

    /// Writes what is kept outside of the rows into them, as reaching as far as `row` says.
    void save(const history_row& row);

    // ---- what it holds ----

    /// How far the history is applied, with the members at that place.
    [[nodiscard]] const zab::base_state& reached() const { return history_.applied; }

    [[nodiscard]] const zab::position& last_applied() const { return history_.applied.at; }

    [[nodiscard]] const zab::membership_state& members() const { return history_.applied.members; }

    [[nodiscard]] const history_row& history() const { return history_; }

    /// The secret of the ensemble; nothing before its first epoch.
    [[nodiscard]] std::optional<secret> password_key() const;

    /// Equal on all servers that applied the same entries. Precondition: no order is unfinished.
    [[nodiscard]] rows::digest digest() const;

    [[nodiscard]] const tree::tree& nodes() const { return tree_; }

    [[nodiscard]] const kv::state& keys() const { return keys_; }

    /// Belongs to this server alone: see `kv::usage`.
    [[nodiscard]] kv::usage& key_usage() { return keys_.used(); }

    /// See `tree::tree::set_time`.
    void set_time(std::int64_t now_ms, bool is_serving) { tree_.set_time(now_ms, is_serving); }

    void for_each_session(function_ref<void(session_id id, std::int32_t timeout_ms)> visit) const;

    /// The password of a session that was opened by another system: its client knows it from there
    /// (docs/formats/checkpoint.md). Empty for all others.
    [[nodiscard]] bytes imported_password(session_id of) const;

private:
    void finish_orders();
    void advance_to(const zab::entry& next);
    [[nodiscard]] result<write_result, misfit>
    begin_epoch(const zab::entry& next, tree::change_listener& listener);
    [[nodiscard]] result<write_result, misfit>
    change_members(const zab::entry& next, tree::change_listener& listener);
    [[nodiscard]] result<write_result, misfit> change_tree(
        const tree_changes& what,
        const tree::apply_context& context,
        tree::change_listener& listener
    );

    rows::write_buffer& rows_;
    tree::tree tree_;
    kv::state keys_;
    history_row history_;
};

} // namespace conclave::replica
