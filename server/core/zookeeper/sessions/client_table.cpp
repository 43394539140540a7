#include "server/core/zookeeper/sessions/client_table.hpp"

#include <algorithm>
#include <utility>

namespace conclave::zookeeper {

connection& client_table::add(connection_id id, peer_address peer, instant now) {
    auto added = std::make_unique<connection>();
    added->id = id;
    added->who.push_back({"ip", peer.ip});
    added->peer = std::move(peer);
    added->statistics.established_wall_ms = now.wall_ms;
    return *connections_.emplace(id, std::move(added)).first->second;
}

void client_table::remove(const connection& which) {
    if (of_session(which.session) == &which) {
        bound_.erase(which.session);
    }
    connections_.erase(which.id);
}

connection* client_table::of_session(session_id which) const {
    const auto at = bound_.find(which);
    return at == bound_.end() ? nullptr : find(at->second);
}

void client_table::for_each(function_ref<void(connection&)> visit) const {
    for (const auto& [id, each] : connections_) {
        visit(*each);
    }
}

std::vector<connection_id> client_table::ids() const {
    return ids_that([](const connection&) { return true; });
}

std::vector<connection_id> client_table::ids_that(function_ref<bool(const connection&)> match
) const {
    std::vector<connection_id> found;
    for (const auto& [id, each] : connections_) {
        if (match(*each)) {
            found.push_back(id);
        }
    }
    std::sort(found.begin(), found.end());
    return found;
}

void client_table::close_after_output(connection& which) {
    which.phase = connection_phase::closing;
    which.close_after_output = true;
    mark_output(which);
}

void client_table::close_when_answered(connection& which) {
    which.phase = connection_phase::closing;
    which.close_when_answered = true;
    if (which.waiting.empty()) {
        close_after_output(which);
    }
}

void client_table::take_output(std::vector<client_output>& into) {
    for (const connection_id id : with_output_) {
        connection* const to = find(id);
        if (to != nullptr) {
            to->has_output_pending = false;
            const bool is_all = to->events.empty();
            bytes frames = std::exchange(is_all ? to->outbox : to->events.ready(), {});
            const bool has_more = !is_all || to->waiting.deferred_count() != 0;
            to->unconfirmed_size = has_more ? to->unconfirmed_size + frames.size() : 0;
            into.push_back(
                {id,
                 std::move(frames),
                 to->close_after_output && is_all,
                 to->is_held_back || to->awaits_room}
            );
        }
    }
    with_output_.clear(); // keeps its memory for the next batch
}

} // namespace conclave::zookeeper
