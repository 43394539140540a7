#include "server/core/applied_state.hpp"

#include "server/core/replica/membership_text.hpp"
#include "server/core/rows/corrupt_state.hpp"
#include "server/core/zab/history.hpp"
#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace conclave::replica {

namespace {

bytes session_key(session_id id) {
    bytes key;
    jute::writer{key}(id);
    return key;
}

history_row read_history(const rows::write_buffer& rows) {
    const std::optional<bytes_view> row = rows.get(rows::table::meta, history_key);
    if (!row) {
        return history_row{};
    }
    std::optional<history_row> read = decode_history_row(*row);
    if (!read) {
        throw rows::corrupt_state{rows::table::meta, history_key, "the row is damaged"};
    }
    return *std::move(read);
}

tree::apply_context context_of(const zab::entry& next) {
    return {next.at, next.time_ms};
}

} // namespace

std::optional<history_row> decode_history_row(bytes_view encoded) {
    history_row row;
    jute::reader in{encoded};
    in(row);
    const bool is_whole =
        in.ok() && (row.password_key.empty() || row.password_key.size() == sizeof(secret));
    return is_whole ? std::optional{std::move(row)} : std::nullopt;
}

applied_state::applied_state(
    rows::write_buffer& rows, std::uint64_t fresh_hash_seed, std::optional<std::int64_t> now_ms
)
    : rows_(rows), tree_(rows, fresh_hash_seed, now_ms), keys_(rows), history_(read_history(rows)) {
    finish_orders();
}

/// Where no client waits for its turn.
void applied_state::finish_orders() {
    auto unlimited = std::numeric_limits<std::size_t>::max();
    while (keys_.has_unfinished()) {
        static_cast<void>(keys_.work(unlimited));
    }
}

rows::digest applied_state::digest() const {
    rows::digest sum = tree_.current_digest();
    sum += keys_.digest();
    return sum;
}

// ---- entries ----

void applied_state::advance_to(const zab::entry& next) {
    zab::base_state& reached = history_.applied;
    reached.at = next.where();
    const bool is_cut = zab::add_place(reached.epochs, reached.at);
    reached.epochs_are_cut = reached.epochs_are_cut || is_cut;
    history_.time_ms = next.time_ms;
}

result<write_result, misfit>
applied_state::apply(const zab::entry& next, tree::change_listener& listener) {
    if (next.kind == zab::entry_kind::application) {
        const std::optional<transaction> what = decode_transaction(next.body);
        return what ? apply(next, *what, listener)
                    : unexpected{misfit{"the transaction cannot be decoded"}};
    }
    advance_to(next);
    return next.kind == zab::entry_kind::epoch_start ? begin_epoch(next, listener)
                                                     : change_members(next, listener);
}

result<write_result, misfit> applied_state::apply(
    const zab::entry& next, const transaction& what, tree::change_listener& listener
) {
    advance_to(next);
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
    if (const auto* order = std::get_if<kv::order>(&what.what)) {
        auto unlimited = std::numeric_limits<std::size_t>::max();
        static_cast<void>(keys_.apply(next.at, *order, false, unlimited));
        return write_result{};
    }
    const failure& failed = std::get<failure>(what.what);
    return write_result{failed.error, {}, failed.operations};
}

std::optional<kv::outcome> applied_state::apply(
    const zab::entry& next, const kv::order& what, bool wants_answer, std::size_t& steps
) {
    advance_to(next);
    return keys_.apply(next.at, what, wants_answer, steps);
}

result<write_result, misfit> applied_state::change_tree(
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

/// The key in the first EpochStart that an ensemble ever commits becomes its secret.
result<write_result, misfit>
applied_state::begin_epoch(const zab::entry& next, tree::change_listener& listener) {
    const std::optional<zab::epoch_start> begin = zab::decode_epoch_start(next.body);
    const std::optional<epoch_start> start =
        begin ? decode_epoch_start(begin->application) : std::nullopt;
    if (!start) {
        return unexpected{misfit{"its EpochStart cannot be decoded"}};
    }
    if (history_.password_key.empty()) {
        history_.password_key.assign(start->password_key.begin(), start->password_key.end());
    }
    return change_members(next, listener);
}

/// Clients see the members at /zookeeper/config. A standalone server shows none.
result<write_result, misfit>
applied_state::change_members(const zab::entry& next, tree::change_listener& listener) {
    zab::membership_state& members = history_.applied.members;
    const zxid known = members.stable.configured;
    members = zab::members_after(members, next);
    bytes text = config_text(members.stable);
    if (members.stable.configured == known || text.empty()) {
        return write_result{};
    }
    tree::set_data shown;
    shown.path = tree::config_path;
    shown.data = std::move(text);
    shown.version = -1; // whatever it was: seen on 3.8.0
    return change_tree({{std::move(shown)}}, context_of(next), listener);
}

void applied_state::found(const zab::membership& founders) {
    history_.applied.members = {founders, {}, false};
}

// ---- checkpoints ----

std::shared_ptr<const rows::change_set> applied_state::freeze() {
    save(history_);
    return rows_.freeze();
}

void applied_state::save(const history_row& row) {
    tree_.save_counters();
    keys_.save();
    bytes encoded;
    jute::writer{encoded}(row);
    rows_.put(rows::table::meta, history_key, encoded);
}

// ---- what it holds ----

std::optional<secret> applied_state::password_key() const {
    if (history_.password_key.empty()) {
        return std::nullopt;
    }
    secret key{};
    std::copy(history_.password_key.begin(), history_.password_key.end(), key.begin());
    return key;
}

void applied_state::for_each_session(
    function_ref<void(session_id id, std::int32_t timeout_ms)> visit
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

bytes applied_state::imported_password(session_id of) const {
    std::int32_t timeout_ms = 0;
    bytes_view password;
    const std::optional<bytes_view> row = rows_.get(rows::table::session, session_key(of));
    jute::reader in{row.value_or(bytes_view{})};
    in(timeout_ms, password);
    return in.ok() && password.size() == session_password_size ? bytes{password} : bytes{};
}

} // namespace conclave::replica
