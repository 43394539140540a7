/// The replicated state of ZooKeeper clients, and how an entry of the history changes it.
#pragma once

#include "server/core/rows/write_buffer.hpp"
#include "server/core/zab/entry.hpp"
#include "server/core/zookeeper/service/tenant_zxids.hpp"
#include "server/core/zookeeper/service/writes.hpp"
#include "server/core/zookeeper/tree/descendant_walk.hpp"
#include "server/core/zookeeper/tree/tree.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>

#include <optional>
#include <string>

namespace conclave::zookeeper {

/// Why an entry cannot be applied.
struct misfit {
    std::string reason;
    /// Set if only a change of the tree was refused: this server or the one that prepared the
    /// change has diverged. Not set if the entry cannot be decoded.
    errc refused_with = errc::ok;
};

/// How far an entry is applied.
struct entry_progress {
    std::size_t next = 0; ///< the index of a change, or of a named ephemeral
    bytes last_path;      ///< the last of the ephemerals that are not named
    std::optional<tree::descendant_walk> counting; ///< for a new quota
    write_result outcome;
    std::optional<misfit> failed;
};

/// The tree and the sessions, in rows that a checkpoint keeps.
///
/// Invariant: servers that applied the same entries have equal states. Nothing but the entries, in
/// their order, has an influence on it; time and randomness only on what no client can see.
class znode_state {
public:
    /// Continues with the state that `rows` hold; `rows` must outlive this.
    /// `fresh_hash_seed`: for the keys of rows, if there is no state yet. `now_ms`: see
    /// `tree::tree`.
    /// @throws rows::corrupt_state if a row is damaged
    explicit znode_state(
        rows::write_buffer& rows,
        std::uint64_t fresh_hash_seed = 0,
        std::optional<std::int64_t> now_ms = std::nullopt
    );

    /// Applies the next committed entry, whose body is `what`. Events go to `listener`.
    [[nodiscard]] result<write_result, misfit> apply(
        const zab::entry& next, const entries::transaction& what, tree::change_listener& listener
    );

    /// `apply` in steps. Nothing else may change the state, or save it, until this returns true.
    [[nodiscard]] bool work(
        const zab::entry& next,
        const entries::transaction& what,
        tree::change_listener& listener,
        entry_progress& progress,
        std::size_t& steps
    );

    /// Shows the members that the entry has put in force at /zookeeper/config.
    [[nodiscard]] result<write_result, misfit>
    show_members(const zab::entry& next, bytes text, tree::change_listener& listener);

    /// Writes what is kept outside of the rows into them.
    void save();

    /// The whole cluster was restored, and continues in that epoch.
    void jump_after_restore(epoch first);

    /// Nothing for `default`, whose clients see the zxids of the log.
    [[nodiscard]] const std::optional<tenant_zxids>& zxids() const { return zxids_; }

    /// The zxid of an entry of the log, as clients see it.
    [[nodiscard]] zxid shown(zxid of_log) const { return zxids_ ? zxids_->shown(of_log) : of_log; }

    [[nodiscard]] const tree::tree& nodes() const { return tree_; }

    /// See `tree::tree::set_time`.
    void set_time(std::int64_t now_ms, bool is_serving) { tree_.set_time(now_ms, is_serving); }

    void for_each_session(function_ref<void(session_id id, std::int32_t timeout_ms)> visit) const;

    /// The password of a session that was opened by another system: its client knows it from there
    /// (docs/formats/checkpoint.md). Empty for all others.
    [[nodiscard]] bytes imported_password(session_id of) const;

private:
    [[nodiscard]] bool execute(
        const entries::transaction& what,
        const tree::apply_context& context,
        tree::change_listener& listener,
        entry_progress& progress,
        std::size_t& steps
    );
    [[nodiscard]] bool change_tree(
        const entries::tree_changes& what,
        const tree::apply_context& context,
        tree::change_listener& listener,
        entry_progress& progress,
        std::size_t& steps
    );
    [[nodiscard]] bool remove_ephemerals(
        const entries::close_session& what,
        const tree::apply_context& context,
        tree::change_listener& listener,
        entry_progress& progress,
        std::size_t& steps
    );

    rows::write_buffer& rows_;
    tree::tree tree_;
    std::optional<tenant_zxids> zxids_;
};

} // namespace conclave::zookeeper
