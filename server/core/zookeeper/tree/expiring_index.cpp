#include "server/core/zookeeper/tree/expiring_index.hpp"

#include "server/core/zookeeper/tree/unset_clock.hpp"

#include <limits>

namespace conclave::tree {

namespace {

constexpr std::int64_t at_once = std::numeric_limits<std::int64_t>::min();

/// Between the mtime of a node and the moment at which its write is applied lie the commit and the
/// skew between the clocks of servers.
constexpr std::int64_t usual_difference_ms = 1000;

/// The last moment at which something with that age limit stays; times come from clients' far
/// future too.
std::int64_t last_moment(std::int64_t written_ms, std::int64_t age_ms_max) {
    std::int64_t moment = 0;
    return __builtin_add_overflow(written_ms, age_ms_max, &moment)
               ? std::numeric_limits<std::int64_t>::max()
               : moment;
}

} // namespace

void expiring_index::set_time(std::int64_t now_ms, bool sees_writes) {
    now_ms_ = now_ms;
    sees_writes_ = sees_writes;
}

/// When a node that changes now was written.
std::int64_t expiring_index::written_at(std::int64_t mtime_ms) const {
    if (!now_ms_) {
        return mtime_ms;
    }
    const bool is_usual =
        mtime_ms >= *now_ms_ - usual_difference_ms && mtime_ms <= *now_ms_ + usual_difference_ms;
    const bool is_possible = mtime_ms >= earliest_time_ms && mtime_ms <= *now_ms_;
    return is_usual || (is_possible && !sees_writes_) ? mtime_ms : *now_ms_;
}

void expiring_index::note_write(
    const path_hash& path, const node_head* before, const node_head* after
) {
    if (after == nullptr) {
        written_.erase(path);
        return;
    }
    if (after->kind() != node_kind::ttl && after->kind() != node_kind::container) {
        return;
    }
    const bool is_written =
        before == nullptr || before->mzxid != after->mzxid || before->mtime_ms != after->mtime_ms;
    if (!is_written) {
        return;
    }
    const std::int64_t at = written_at(after->mtime_ms);
    if (at == after->mtime_ms) {
        written_.erase(path);
    } else {
        written_[path] = at;
    }
}

expiring_index::place expiring_index::place_of(const path_hash& path, const node_head* node) {
    if (node == nullptr || node->num_children > 0) {
        return {};
    }
    const auto seen = written_.find(path);
    const std::int64_t written_ms = seen == written_.end() ? node->mtime_ms : seen->second;
    switch (node->kind()) {
    case node_kind::persistent:
    case node_kind::ephemeral:
        return {};
    case node_kind::ttl:
        return {&due_, last_moment(written_ms, node->ttl_ms())};
    case node_kind::container:
        return node->child_counter == 0 ? place{&unused_containers_, written_ms}
                                        : place{&due_, at_once};
    }
    return {};
}

void expiring_index::on_change(
    const path_hash& path, const node_head* before, const node_head* after
) {
    const place old_place = place_of(path, before);
    note_write(path, before, after);
    const place new_place = place_of(path, after);
    if (old_place == new_place) {
        return;
    }
    if (old_place.in != nullptr) {
        old_place.in->erase({old_place.time_ms, path});
    }
    if (new_place.in != nullptr) {
        new_place.in->insert({new_place.time_ms, path});
    }
}

void expiring_index::for_each_due(
    std::int64_t now_ms,
    std::int64_t container_never_used_ms,
    function_ref<bool(const path_hash& path)> visit
) const {
    for (const entry& candidate : due_) {
        if (candidate.time_ms >= now_ms) {
            break;
        }
        if (!visit(candidate.path)) {
            return;
        }
    }
    if (container_never_used_ms <= 0) {
        return;
    }
    for (const entry& candidate : unused_containers_) {
        if (last_moment(candidate.time_ms, container_never_used_ms) >= now_ms ||
            !visit(candidate.path)) {
            return;
        }
    }
}

} // namespace conclave::tree
