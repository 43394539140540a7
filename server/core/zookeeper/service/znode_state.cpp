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

tree::apply_context context_of(const zab::entry& next) {
    return {next.at, next.time_ms};
}

} // namespace

znode_state::znode_state(
    rows::write_buffer& rows, std::uint64_t fresh_hash_seed, std::optional<std::int64_t> now_ms
)
    : rows_(rows), tree_(rows, fresh_hash_seed, now_ms) {}

result<write_result, misfit> znode_state::apply(
    const zab::entry& next, const transaction& what, tree::change_listener& listener
) {
    if (const auto* changes = std::get_if<tree_changes>(&what.what)) {
        return change_tree(*changes, context_of(next), listener);
    }
    if (const auto* open = std::get_if<open_session>(&what.what)) {
        bytes row;
        if (open->has_zookeeper_password) {
            row = zookeeper_session_row(open->id.value, open->timeout_ms);
        } else {
            jute::writer{row}(open->timeout_ms);
        }
        rows_.put(rows::table::session, session_key(open->id), row);
        return write_result{};
    }
    if (const auto* close = std::get_if<close_session>(&what.what)) {
        tree_.remove_ephemerals(ephemerals_of(*close, tree_), context_of(next), listener);
        rows_.erase(rows::table::session, session_key(close->id));
        return write_result{};
    }
    const failure& failed = std::get<failure>(what.what);
    return write_result{failed.error, {}, failed.operations};
}

result<write_result, misfit> znode_state::change_tree(
    const tree_changes& what, const tree::apply_context& context, tree::change_listener& listener
) {
    write_result outcome;
    outcome.changes.reserve(what.changes.size());
    for (const tree::change& change : what.changes) {
        result<tree::change_result> applied = tree_.apply(change, context, listener);
        if (!applied) {
            return unexpected{misfit{std::string{name(applied.error())}, applied.error()}};
        }
        outcome.changes.push_back(*std::move(applied));
    }
    return outcome;
}

result<write_result, misfit>
znode_state::show_members(const zab::entry& next, bytes text, tree::change_listener& listener) {
    tree::set_data shown;
    shown.path = tree::config_path;
    shown.data = std::move(text);
    shown.version = -1; // whatever it was: seen on 3.8.0
    return change_tree({{std::move(shown)}}, context_of(next), listener);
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
