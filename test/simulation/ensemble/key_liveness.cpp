/// The etcd clients of the liveness mode. Go's client spreads its calls over all open ports, and
/// repeats no write that may have been executed. So there is one client for each server, and no
/// call or stream may hang at any server that keeps its connection.
#include "test/simulation/ensemble/key_world.hpp"

namespace conclave::ensemble {

bool key_world::is_port_open(const server& of) const {
    return of.is_running() && !old_.contains(of.id) &&
           !(plan_.uses_all_ports && replica::sends_clients_away(of.running->current_availability())
           );
}

void key_world::close_port(const server& of) {
    for (auto& [which, each] : connections_) {
        if (each.server == of.id && each.boot == of.boot && !std::exchange(each.is_closed, true)) {
            carry(each, &connection::to_client, [this, which = which] {
                const auto known = connections_.find(which);
                if (known != connections_.end() && known->second.client_is_there) {
                    clients_[known->second.client]->leave();
                }
            });
        }
    }
}

std::vector<std::int64_t> key_world::abandon_leases() {
    constexpr std::int64_t short_ttl = 60; // seconds
    for (const auto& each : clients_) {
        each->abandon_leases();
    }
    std::vector<std::int64_t> dead;
    for (const auto& [id, ttl] : book_.ttls()) {
        if (ttl < short_ttl) {
            dead.push_back(id);
        }
    }
    return dead;
}

key_world::progress_mark key_world::mark_progress() {
    for (const auto& each : clients_) {
        each->mark_progress();
    }
    return {reached_.key_writes, book_.newest().at};
}

void key_world::check_progress(const progress_mark& since) {
    if (reached_.key_writes == since.answer_count || book_.newest().at == since.committed) {
        violated("I46: no write of an etcd client commits");
    }
    for (const auto& each : clients_) {
        each->check_progress();
    }
}

void key_world::check_expired(const std::vector<std::int64_t>& dead_leases) const {
    for (const std::int64_t id : dead_leases) {
        if (book_.ttls().contains(id)) {
            violated("I46: lease {}, which no client renews, does not expire", id);
        }
    }
}

void key_client::abandon_leases() {
    leases_.clear();
    abandoned_until_ = scene_.book.newest().at;
}

/// A physical compaction asks to wait for the checkpoint of its own server, which may hang.
void key_client::abandon_compactions() {
    std::erase_if(calls_, [this](const auto& each) {
        const bool is_compaction = each.second.request.what == kv::method::compact;
        if (is_compaction) {
            host_.abandon(*connection_, each.first);
            abandoned_.insert(each.first);
        }
        return is_compaction;
    });
}

void key_client::flood_for(nanoseconds duration) {
    if (plan_.flood_rate != 0) {
        const auto size =
            static_cast<std::size_t>(plan_.flood_rate * duration / std::chrono::seconds{1});
        const bytes value(size, 'f');
        host_.begin(
            *connection_, {prepare({kv::method::put, kv::encode(kv::put_request{"flood", value})})}
        );
    }
}

void key_client::mark_progress() {
    marked_ = {connection_, next_stream_, scene_.newest_seen, scene_.book.newest().revision};
}

void key_client::check_progress() {
    if (!connection_ || connection_ != marked_.connection) {
        return; // the server has sent it elsewhere
    }
    if (!calls_.empty() && calls_.begin()->first < marked_.next_stream) {
        violated("I46: a call of {} at an open port gets no answer", describe());
    }
    if (!renewals_.empty() && renewals_.front().floor < marked_.seen) {
        violated("I46: a renewal of {} at an open port gets no answer", describe());
    }
    if (newest_revision_ < marked_.revision) {
        violated("I46: the reads and watches of {} do not become current", describe());
    }
}

} // namespace conclave::ensemble
