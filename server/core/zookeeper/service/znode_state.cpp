#include "server/core/zookeeper/service/znode_state.hpp"

#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <utility>

namespace conclave::zookeeper {

namespace {

bytes session_key(session_id id) {
    bytes key;
    jute::writer{key}(id);
    return key;
}

} // namespace

znode_state::znode_state(
    rows::write_buffer& rows, std::uint64_t fresh_hash_seed, std::optional<std::int64_t> now_ms
)
    : rows_(rows), tree_(rows, fresh_hash_seed, now_ms) {
    if (rows.is_of_tenant()) {
        zxids_ = tenant_zxids::read(rows);
    }
}

void znode_state::save() {
    tree_.save_counters();
    if (zxids_) {
        zxids_->write(rows_);
    }
}

void znode_state::jump_after_restore(epoch first) {
    if (zxids_) {
        zxids_->jump_after_restore(first);
    }
}

result<write_result, misfit> znode_state::apply(
    const zab::entry& next, const transaction& what, tree::change_listener& listener
) {
    entry_progress progress;
    std::size_t steps = rows::unlimited_steps;
    static_cast<void>(work(next, what, listener, progress, steps));
    if (progress.failed) {
        return unexpected{*std::move(progress.failed)};
    }
    return std::move(progress.outcome);
}

bool znode_state::work(
    const zab::entry& next,
    const transaction& what,
    tree::change_listener& listener,
    entry_progress& progress,
    std::size_t& steps
) {
    const bool is_finished =
        execute(what, {shown(next.at), next.time_ms}, listener, progress, steps);
    if (is_finished && zxids_) {
        zxids_->advance(next.at);
    }
    return is_finished;
}

bool znode_state::execute(
    const transaction& what,
    const tree::apply_context& context,
    tree::change_listener& listener,
    entry_progress& progress,
    std::size_t& steps
) {
    if (const auto* changes = std::get_if<tree_changes>(&what.what)) {
        return change_tree(*changes, context, listener, progress, steps);
    }
    if (const auto* open = std::get_if<open_session>(&what.what)) {
        bytes row;
        if (open->has_zookeeper_password) {
            row = zookeeper_session_row(open->id.value, open->timeout_ms);
        } else {
            jute::writer{row}(open->timeout_ms);
        }
        rows_.put(rows::table::session, session_key(open->id), row);
        rows::spend(steps, tree::steps_per_change);
        return true;
    }
    if (const auto* close = std::get_if<close_session>(&what.what)) {
        if (!remove_ephemerals(*close, context, listener, progress, steps)) {
            return false;
        }
        rows_.erase(rows::table::session, session_key(close->id));
        return true;
    }
    const failure& failed = std::get<failure>(what.what);
    progress.outcome = {failed.error, {}, failed.operations};
    return true;
}

bool znode_state::change_tree(
    const tree_changes& what,
    const tree::apply_context& context,
    tree::change_listener& listener,
    entry_progress& progress,
    std::size_t& steps
) {
    progress.outcome.changes.reserve(what.changes.size());
    for (; progress.next < what.changes.size() && !progress.failed; ++progress.next) {
        const tree::change& change = what.changes[progress.next];
        if (steps == 0) {
            return false;
        }
        if (const bytes_view counted = tree::tree::subtree_counted_by(change); !counted.empty()) {
            auto& walk =
                progress.counting ? *progress.counting : progress.counting.emplace(counted);
            if (!walk.work(tree_, steps)) {
                return false;
            }
            tree_.expect_total(walk.total());
            progress.counting.reset();
        }
        result<tree::change_result> applied = tree_.apply(change, context, listener);
        rows::spend(steps, tree::steps_per_change + tree_.take_extra_steps());
        if (applied) {
            progress.outcome.changes.push_back(*std::move(applied));
        } else {
            progress.failed = misfit{std::string{name(applied.error())}, applied.error()};
        }
    }
    return true;
}

bool znode_state::remove_ephemerals(
    const close_session& what,
    const tree::apply_context& context,
    tree::change_listener& listener,
    entry_progress& progress,
    std::size_t& steps
) {
    const auto next_path = [&]() -> const bytes* {
        if (what.are_named) {
            return progress.next < what.ephemerals.size() ? &what.ephemerals[progress.next]
                                                          : nullptr;
        }
        const std::set<bytes>& owned = tree_.ephemerals_of(what.id);
        const auto next = owned.upper_bound(progress.last_path);
        return next != owned.end() ? &*next : nullptr;
    };
    for (const bytes* path = next_path(); path != nullptr; path = next_path()) {
        if (steps == 0) {
            return false;
        }
        progress.last_path = *path; // a copy, because the path leaves the tree's own set
        ++progress.next;
        tree_.remove_ephemeral(progress.last_path, context, listener);
        rows::spend(steps, tree::steps_per_change + 1 + tree_.take_extra_steps());
    }
    return true;
}

result<write_result, misfit>
znode_state::show_members(const zab::entry& next, bytes text, tree::change_listener& listener) {
    tree::set_data shown;
    shown.path = tree::config_path;
    shown.data = std::move(text);
    shown.version = -1; // whatever it was: seen on 3.8.0
    return apply(next, {{}, tree_changes{{std::move(shown)}}}, listener);
}

void znode_state::for_each_session(function_ref<void(session_id id, std::int32_t timeout_ms)> visit
) const {
    rows_.scan(rows::table::session, {}, [&](bytes_view key, bytes_view value) {
        session_id id;
        std::int32_t timeout_ms = 0;
        jute::reader{key}(id);
        jute::reader{value}(timeout_ms);
        visit(id, timeout_ms);
        return true;
    });
}

bytes znode_state::imported_password(session_id of) const {
    std::int32_t timeout_ms = 0;
    bytes_view password;
    const std::optional<bytes_view> row = rows_.get(rows::table::session, session_key(of));
    jute::reader in{row.value_or(bytes_view{})};
    in(timeout_ms, password);
    return in.ok() && password.size() == session_password_size ? bytes{password} : bytes{};
}

} // namespace conclave::zookeeper
