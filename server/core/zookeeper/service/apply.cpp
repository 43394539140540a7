/// Committed entries become state, events and replies, in that order.
#include "server/core/zookeeper/service/service.hpp"

#include <conclave/log_line.hpp>
#include <conclave/path.hpp>

#include <algorithm>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

namespace conclave::zookeeper {

namespace {

transaction decode_or_stop(const zab::entry& committed) {
    std::optional<transaction> what = entries::decode_transaction(committed.body);
    if (!what) {
        replica::diverged(committed.at, "it cannot be decoded");
    }
    return *std::move(what);
}

/// Adds the paths of the nodes that applying the change reads.
void add_paths(const tree::change& what, std::vector<bytes_view>& to) {
    std::visit(
        [&]<class Change>(const Change& change) {
            if constexpr (requires { change.path; }) {
                to.emplace_back(change.path);
            }
            if constexpr (std::is_same_v<Change, tree::create_node> || std::is_same_v<Change, tree::delete_node>) {
                to.push_back(path::parent_of(change.path));
            }
        },
        what
    );
}

} // namespace

bool service::takes(const zab::entry& committed) const {
    return !entries::is_of_etcd(committed.body);
}

/// A transaction cannot wait aside for its nodes, but the disk reads those of the next ones
/// meanwhile. A leader has read them while it prepared the transactions.
void service::expect(const std::deque<zab::shared_entry>& committed, std::size_t count) const {
    constexpr std::size_t examined_size_max = std::size_t{4} << 10U;
    constexpr std::size_t path_count_max = 4 * rows::prefetch_count_max; // they count no steps
    if (host_.place().is_leading || !nodes().wants_prefetch(count)) {
        return;
    }
    std::vector<tree_changes> decoded;
    decoded.reserve(count);
    std::vector<bytes_view> paths;
    for (std::size_t index = 0; index < count && paths.size() < path_count_max; ++index) {
        const zab::entry& next = *committed[index];
        const bool is_small = next.kind == zab::entry_kind::application && takes(next) &&
                              next.body.size() <= examined_size_max;
        auto what = is_small ? entries::decode_transaction(next.body) : std::nullopt;
        if (auto* const all = what ? std::get_if<tree_changes>(&what->what) : nullptr) {
            for (const tree::change& each : decoded.emplace_back(std::move(*all)).changes) {
                add_paths(each, paths);
            }
        }
    }
    paths.resize(std::min(paths.size(), path_count_max));
    for (std::span<const bytes_view> rest = paths; !rest.empty();) {
        const std::size_t group_size = std::min(rest.size(), rows::prefetch_count_max);
        static_cast<void>(nodes().prefetch(rest.first(group_size)));
        rest = rest.subspan(group_size);
    }
}

bool service::advance(const zab::entry& committed, replica::own_write* own) {
    if (!applying_) {
        if (turns_.has_waiting() && !requests_.finish_reads_before(own)) {
            return false;
        }
        begin_entry(committed, own);
    }
    // A small entry is not divided.
    const std::size_t granted =
        std::max(turns_.applying_steps(), turns_.limits().connection_steps / 4 + 1);
    applying_->steps = granted;
    const bool is_finished =
        state_.work(committed, applying_->what, *this, applying_->progress, applying_->steps);
    const std::size_t steps = granted - applying_->steps;
    rows::spend(turns_.applying_steps(), steps);
    applying_->step_count += steps;
    applying_->is_long = applying_->is_long || !is_finished;
    if (profile_.count(steps) && host_.place().has_started) {
        const transaction& what = applying_->what;
        statistics_.sample_write(
            committed.from.server, own, what.session, first_path_of(what.what)
        );
    }
    return is_finished;
}

/// Removing an ephemeral again has no effect, so a replay finishes the end of a session. It can
/// rewrite any amount of parents, and no leader can refuse it.
replica::unfinished_entries service::unfinished() const {
    return {
        .can_be_saved = !applying_ || std::holds_alternative<close_session>(applying_->what.what)};
}

void service::begin_entry(const zab::entry& committed, replica::own_write* own) {
    set_time_of_nodes();
    changed_at_ = state_.shown(committed.at);
    unfinished_entry& begun = applying_.emplace(unfinished_entry{changed_at_, {}});
    if (own != nullptr && own->is_prepared) {
        begun.what = std::move(notes_of(*own).what);
        begun.operations = std::move(notes_of(*own).operations);
    } else {
        begun.what = decode_or_stop(committed);
    }
    if (own == nullptr) {
        keeper_.leave_moved_session(begun.what, committed.at);
    } else {
        begun.begun = server_.stopwatch_time(now_);
        const auto* const changes = std::get_if<tree_changes>(&begun.what.what);
        if (!own->is_prepared && type_of(own->request) == opcode::multi && changes != nullptr) {
            begun.operations = multi_result_types(own->request.body, *changes);
        }
    }
    statistics_.note_session_end(begun.what, begun.at, keeper_.sessions());
}

void service::apply(const zab::entry& committed, replica::own_write* own) {
    unfinished_entry applied = std::move(applying_).value();
    applying_.reset();
    events_.end_entry();
    if (applied.progress.failed) {
        applied.progress.outcome = tolerate(*applied.progress.failed, committed.at);
    }
    if (const auto* const all = std::get_if<tree_changes>(&applied.what.what)) {
        for (const tree::change& each : all->changes) {
            sequences_.note(each);
        }
    }
    if (sets_metadata(applied.what.what)) {
        host_.require_version(peer_version_of_extensions);
    }
    keeper_.follow_sessions(applied.what.what);
    proposer_.release_pending();
    if (const auto* close = std::get_if<close_session>(&applied.what.what)) {
        keeper_.close_connection_of(close->id, connection_id{own != nullptr ? own->client : 0});
    }
    if (own != nullptr) {
        statistics_.audit(*own, applied.progress.outcome);
        requests_.complete(*own, applied);
        statistics_.note_applied(*own, applied);
    }
    if (applied.is_long) {
        turns_.give_turns(); // before the next entry keeps the same reads waiting
    }
}

/// A write that is applied during an election may be a moment old, whatever its mtime says.
void service::set_time_of_nodes() {
    if (const replica::ensemble_place place = host_.place(); place.has_started) {
        state_.set_time(proposer_.steady_wall_ms(), place.has_served);
    }
}

/// The leader found valid what is not valid here: one of the two servers has diverged. All others
/// skip the change too, and the next comparison of digests shows which server is wrong (zab 6.7). A
/// standalone server has no other to compare itself with, so it stops.
write_result service::tolerate(const misfit& found, zxid at) const {
    if (server_.ensemble.members.size() == 1) {
        replica::diverged(at, found.reason);
    }
    log(log_level::error,
        "the transaction at zxid 0x{:x} does not fit the state: {}. This server or the one that "
        "prepared the transaction has diverged; the next comparison of digests shows which one",
        at.value,
        found.reason);
    return {found.refused_with, {}, {}};
}

void service::on_event(event_type type, bytes_view path, bytes_view acl) {
    if (const bytes_view limited = tree::prefix_of_quota_limits(path);
        !limited.empty() && host_.place().has_started) {
        delays_.follow_quota(limited);
    }
    have_revocations_changed_ |= path == access::revocations_path;
    if (type == event_type::deleted && !has_deleted_unreadable_node_) {
        has_deleted_unreadable_node_ = !tree::is_allowed(acl, permission::read, {}, acl_settings());
    }
    if (server_.is_audited && type == event_type::deleted) {
        statistics_.audit_ephemeral(path);
    }
    const std::size_t steps = requests_.correct_long_reads(type, path) +
                              path.size() / rows::path_bytes_per_step +
                              events_.trigger(changed_at_, type, path, acl);
    if (applying_) {
        rows::spend(applying_->steps, steps);
    }
}

void service::show_members(const zab::entry& committed, bytes_view text) {
    changed_at_ = committed.at;
    set_time_of_nodes();
    if (const auto shown = state_.show_members(committed, bytes{text}, *this); !shown) {
        replica::diverged(committed.at, shown.error().reason);
    }
    events_.end_entry();
}

} // namespace conclave::zookeeper
