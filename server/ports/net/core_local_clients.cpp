/// Clients inside the process: the same replica, the same frames, no socket.
#include "server/ports/net/core_loop.hpp"

#include <utility>

namespace conclave::net {

zookeeper::connection_id
core_loop::open_local(zookeeper::peer_address peer, const identities& granted, local_receiver to) {
    open_batch();
    const zookeeper::connection_id id = replica_.zookeeper().on_connect(std::move(peer), now_);
    for (const identity& each : granted) {
        replica_.zookeeper().grant(id, each);
    }
    if (stopping_ != stop_phase::running) {
        replica_.zookeeper().on_disconnect(id);
        to({}, true);
    } else {
        local_clients_.emplace(id, local_client{std::move(to)});
    }
    return id;
}

void core_loop::send_local(zookeeper::connection_id from, bytes_view frames) {
    open_batch();
    const auto found = local_clients_.find(from);
    if (found == local_clients_.end()) {
        return;
    }
    bytes& held = found->second.held;
    const bool waits = !held.empty();
    held += waits ? frames : replica_.zookeeper().on_frames(from, frames, now_);
    if (!waits && !held.empty()) {
        waiting_local_.push_back(from);
    }
}

void core_loop::give_local_turns() {
    for (const zookeeper::connection_id id : std::exchange(waiting_local_, {})) {
        const auto found = local_clients_.find(id);
        if (found != local_clients_.end() && wants(id, found->second.held)) {
            send_local(id, std::exchange(found->second.held, {}));
        } else if (found != local_clients_.end()) {
            waiting_local_.push_back(id);
        }
    }
}

void core_loop::close_local(zookeeper::connection_id gone) {
    open_batch();
    if (local_clients_.erase(gone) != 0) {
        replica_.zookeeper().on_disconnect(gone);
    }
}

void core_loop::deliver_to_local(zookeeper::client_output output) {
    const auto at = local_clients_.find(output.to);
    if (at == local_clients_.end()) {
        return;
    }
    const bool takes_more = at->second.to(std::move(output.frames), output.close);
    if (output.close || !takes_more) {
        replica_.zookeeper().on_disconnect(output.to);
        local_clients_.erase(at);
    } else if (output.has_more) {
        asio::post(context(), [this, id = output.to] {
            replica_.zookeeper().go_on(id, begin_input());
        });
    }
}

void core_loop::close_all_local() {
    for (const auto& [id, client] : std::exchange(local_clients_, {})) {
        replica_.zookeeper().on_disconnect(id);
        client.to({}, true);
    }
}

} // namespace conclave::net
