#include "server/core/zookeeper/tree/preparation.hpp"

#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/path.hpp>

#include <set>

namespace conclave::tree {

preparation::preparation(
    const tree& applied, preparation_settings settings, std::function<bool()> are_keys_closed
)
    : applied_(applied)
    , settings_(std::move(settings))
    , are_keys_closed_(std::move(are_keys_closed)) {}

void preparation::begin(bool is_multi) {
    is_multi_ = is_multi;
    checked_versions_.clear();
}

void preparation::accept(zxid at) {
    pending_.accept(at);
    usage_.accept(at);
}

void preparation::discard() {
    std::size_t steps = rows::unlimited_steps;
    static_cast<void>(discard(steps));
}

bool preparation::discard(std::size_t& steps) {
    usage_.discard();
    return pending_.discard(steps);
}

bool preparation::on_applied(zxid at, std::size_t& steps) {
    usage_.release(at);
    return pending_.release(at, steps);
}

void preparation::clear() {
    pending_.clear();
    usage_.clear();
}

pending_node preparation::look(bytes_view path) const {
    constexpr std::size_t copied_acl_size_max = 1024;
    if (path.empty()) {
        path = root_path;
    }
    pending_node found;
    const pending_node* const pending = pending_.find(path);
    if (pending != nullptr) {
        found = *pending;
        if (found.has_applied_acl) {
            found.acl = applied_.find(path).value_or(node_view{}).acl;
        }
    } else if (const std::optional<node_view> applied = applied_.find(path)) {
        found = {true, false, applied->head, bytes{applied->acl}, applied->data_size()};
        found.has_applied_acl = found.acl.size() > copied_acl_size_max;
        found.granted = grant_in(path, applied->data);
    }
    // Reading a node from the checkpoint verifies its data.
    const bool was_read = pending == nullptr || found.has_applied_acl;
    const auto read_size = static_cast<std::size_t>(was_read ? found.data_size : 0);
    extra_steps_ += steps_of_acl(found.acl) + read_size / rows::bytes_per_step;
    return found;
}

bool preparation::allows(const pending_node& node, std::int32_t needed, const requester& by) const {
    return is_allowed(node.acl, needed, by.who, settings_.access);
}

void preparation::put_deleted(bytes_view path, const pending_node& node) {
    note_usage(path, {-1, -node.data_size});
    pending_.put(path, {});
    const bytes_view parent_path = path::parent_of(path);
    pending_node parent = look(parent_path);
    parent.head.num_children -= 1;
    pending_.put(parent_path, std::move(parent));
}

bool preparation::close(
    session_id session, bytes& after, std::size_t& steps, function_ref<void(bytes_view)> visit
) {
    const std::set<bytes>& applied = applied_.ephemerals_of(session);
    for (auto next_applied = applied.upper_bound(after);;
         rows::spend(steps, steps_per_change + take_extra_steps())) {
        std::optional<bytes_view> next = pending_.next_ephemeral(session, after);
        if (next_applied != applied.end() && (!next || *next_applied <= *next)) {
            next = *next_applied++;
        }
        if (!next || steps == 0) {
            return !next;
        }
        after = *next;
        const pending_node node = look(after);
        if (node.exists && node.head.owner == session.value) {
            put_deleted(after, node);
            visit(after);
        }
    }
}

std::optional<delete_node> preparation::reap(bytes_view path) {
    const pending_node node = look(path);
    if (!node.exists || node.is_young || node.head.num_children > 0) {
        return std::nullopt;
    }
    put_deleted(path, node);
    return delete_node{bytes{path}};
}

bool preparation::would_exceed_quota(bytes_view path, const quota_usage& growth) const {
    if (!settings_.enforce_quota) {
        return false;
    }
    const std::optional<quota_status> quota = applied_.quota_of(path);
    if (!quota || !quota->usage) {
        return false;
    }
    const quota_usage after = *quota->usage + usage_.of(quota->prefix) + growth;
    const auto exceeds = [](std::int64_t limit, std::int64_t used, std::int64_t more) {
        return limit >= 0 && more != 0 && used > limit;
    };
    return exceeds(quota->limits.count_hard, after.count, growth.count) ||
           exceeds(quota->limits.bytes_hard, after.bytes, growth.bytes);
}

/// Writes in flight that free space count only once they are applied.
bool preparation::try_reserve(std::int64_t size) {
    constexpr bytes_view whole_tenant; // no quota has this prefix
    if (!settings_.free_size || size <= 0) {
        return true;
    }
    if (usage_.of(whole_tenant).bytes + size > settings_.free_size()) {
        return false;
    }
    usage_.add(whole_tenant, {0, size});
    return true;
}

void preparation::note_usage(bytes_view path, const quota_usage& growth) {
    if (!settings_.enforce_quota) {
        return;
    }
    if (const std::optional<quota_status> quota = applied_.quota_of(path)) {
        usage_.add(quota->prefix, growth);
    }
}

} // namespace conclave::tree
