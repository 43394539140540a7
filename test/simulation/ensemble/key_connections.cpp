/// The network between etcd clients and servers.
#include "test/simulation/ensemble/key_world.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace conclave::ensemble {

using std::chrono::microseconds;
using std::chrono::milliseconds;

void key_world::act(std::uint32_t client) {
    const nanoseconds wait = clients_[client]->act(events_.now());
    events_.after(wait, [this, client] { act(client); });
}

server_clocks key_world::clocks() const {
    server_clocks all;
    for (const auto& [id, each] : servers_) {
        all.emplace(id, host_.clock_of(*each).monotonic);
    }
    return all;
}

/// Null if that process does not run any more.
server* key_world::server_of(const connection& via) const {
    server* const at = servers_.at(via.server).get();
    return via.boot != 0 && at->boot == via.boot ? at : nullptr;
}

// ---- from the client ----

std::uint32_t key_world::connect(std::uint32_t client) {
    const std::uint32_t which = next_connection_++;
    const std::uint64_t index = plan_.uses_all_ports ? client : random_.below(servers_.size());
    const auto chosen = std::next(servers_.begin(), static_cast<std::ptrdiff_t>(index));
    connection added;
    added.client = client;
    added.server = chosen->first;
    added.boot = is_port_open(*chosen->second) ? chosen->second->boot : 0;
    journal_.note('k', client, "connects to {} as #{}", added.server.value, which);
    if (added.boot == 0) {
        events_.after(random_.between(microseconds{50}, milliseconds{5}), [this, which] {
            lose(which);
        });
    }
    connections_.emplace(which, std::move(added));
    return which;
}

/// In order, in one direction.
void key_world::carry(
    connection& via, nanoseconds connection::*newest, std::function<void()> what
) {
    const bool is_slow = !is_healing_ && random_.chance(plan_.slow_network);
    const nanoseconds takes = is_slow ? random_.between(milliseconds{1}, milliseconds{500})
                                      : random_.between(microseconds{30}, microseconds{200});
    via.*newest = std::max(events_.now() + takes, via.*newest + nanoseconds{1});
    events_.after(via.*newest - events_.now(), std::move(what));
}

void key_world::send_input(std::uint32_t to, client_input what) {
    carry(
        connections_.at(to),
        &connection::to_server,
        [this, to, what = std::move(what)]() mutable {
            const auto known = connections_.find(to);
            server* const at = known == connections_.end() ? nullptr : server_of(known->second);
            if (at != nullptr) {
                known->second.inbox.push_back(std::move(what));
                host_.input(*at, [this, at, to](core::server&) { feed(*at, to); });
            }
        }
    );
}

void key_world::begin(std::uint32_t on, std::vector<new_call> calls) {
    send_input(on, {std::move(calls), 0, std::nullopt});
}

void key_world::send(std::uint32_t on, std::uint32_t stream, bytes message) {
    send_input(on, {{}, stream, std::move(message)});
}

void key_world::abandon(std::uint32_t on, std::uint32_t stream) {
    send_input(on, {{}, stream, std::nullopt});
}

void key_world::close(std::uint32_t on) {
    connection& via = connections_.at(on);
    journal_.note('k', via.client, "leaves #{}", on);
    via.client_is_there = false;
    carry(via, &connection::to_server, [this, on] { hang_up(on); });
}

/// The server learns that the client is gone.
void key_world::hang_up(std::uint32_t which) {
    const auto known = connections_.find(which);
    server* const at = known == connections_.end() ? nullptr : server_of(known->second);
    if (at == nullptr) {
        connections_.erase(which);
        return;
    }
    host_.input(*at, [this, at, which](core::server& here) {
        const auto closed = connections_.extract(which);
        seen(*at).held_back.erase(which);
        if (!closed.empty()) {
            for (const std::uint32_t stream : closed.mapped().open) {
                here.etcd_of(which)->on_call_gone({which, stream}, host_.clock_of(*at));
            }
        }
    });
}

// ---- at the server ----

bool key_world::is_wanted(const core::server& by, std::uint32_t which, const client_input& what) {
    if (what.stream != 0) {
        return !what.message || by.etcd_of(which)->wants_message({which, what.stream});
    }
    const new_call& first = what.begun.front();
    return by.etcd_of(which)->wants_call({{which, first.stream}, first.what, first.request});
}

/// Gives the server what has arrived, as far as it wants it now.
void key_world::feed(server& at, std::uint32_t which) {
    const auto known = connections_.find(which);
    if (known == connections_.end()) {
        return;
    }
    if (!known->second.is_known && !at.has_subject()) {
        known->second.inbox.clear();
        return events_.after(microseconds{100}, [this, which] { lose(which); });
    }
    if (!std::exchange(known->second.is_known, true)) {
        static_cast<void>(
            at.running->open_calls(at.tested.name, which, "127.0.0.1:1", host_.clock_of(at))
        );
    }
    std::deque<client_input>& inbox = known->second.inbox;
    while (!inbox.empty() && is_wanted(*at.running, which, inbox.front())) {
        take(at, which, known->second, inbox.front());
        if (inbox.front().begun.empty()) {
            inbox.pop_front();
        }
    }
    if (inbox.empty()) {
        seen(at).held_back.erase(which);
    } else {
        reached_.key_calls_held_back += seen(at).held_back.insert(which).second ? 1 : 0;
    }
}

/// Leaves in `what` the calls that the server has not begun.
void key_world::take(server& at, std::uint32_t which, connection& via, client_input& what) {
    const replica::instant now = host_.clock_of(at);
    const kv::call_id id{which, what.stream};
    if (what.stream == 0) {
        std::vector<kv::call> calls;
        calls.reserve(what.begun.size());
        for (const new_call& each : what.begun) {
            calls.push_back({{which, each.stream}, each.what, each.request, each.needs_leader});
        }
        calls.resize(at.running->etcd_of(which)->on_calls(calls, now));
        for (const kv::call& each : calls) {
            journal_.note(
                's',
                at.id.value,
                "begins call {} of #{}, method {}",
                each.id.stream,
                which,
                static_cast<int>(each.what)
            );
            via.open.insert(each.id.stream);
        }
        what.begun.erase(what.begun.begin(), what.begun.begin() + std::ssize(calls));
    } else if (what.message && via.open.contains(what.stream)) {
        at.running->etcd_of(which)->on_call_message(id, *what.message, now);
    } else if (!what.message && via.open.erase(what.stream) != 0) {
        at.running->etcd_of(which)->on_call_gone(id, now);
    }
}

void key_world::on_flushed(server& of) {
    if (!is_port_open(of)) {
        close_port(of);
    }
    seen_server& known = seen(of);
    const std::uint64_t boot = of.boot;
    const auto wanted = std::ranges::find_if(known.held_back, [&](std::uint32_t each) {
        const auto via = connections_.find(each);
        return via != connections_.end() && is_wanted(*of.running, each, via->second.inbox.front());
    });
    if (wanted != known.held_back.end()) {
        const std::uint32_t which = *wanted;
        events_.after(nanoseconds{100}, [this, &of, boot, which] {
            if (of.boot == boot) {
                host_.input(of, [this, &of, which](core::server&) { feed(of, which); });
            }
        });
    }
    if (known.is_idle_due || !of.running->has_work()) {
        return;
    }
    known.is_idle_due = true;
    events_.after(random_.between(microseconds{1}, microseconds{100}), [this, &of, boot] {
        if (of.boot == boot) {
            host_.input(of, [this, &of](core::server& here) {
                seen(of).is_idle_due = false;
                here.on_idle(host_.clock_of(of));
            });
        }
    });
}

// ---- to the client ----

void key_world::deliver(server& from, std::vector<kv::call_output> outputs) {
    for (kv::call_output& each : outputs) {
        const auto known = connections_.find(each.to.connection);
        if (known == connections_.end() || !known->second.open.contains(each.to.stream)) {
            continue; // its client has given up
        }
        if (each.delay != kv::delay_news::none) {
            continue; // it only concerns the time limits of the port
        }
        if (each.end) {
            known->second.open.erase(each.to.stream);
        }
        const auto stalled = known->second.stalled.find(each.to.stream);
        if (stalled != known->second.stalled.end()) {
            stalled->second.push_back(std::move(each));
        } else {
            pass_on(from, known->second, std::move(each));
        }
    }
}

void key_world::pass_on(server& from, connection& via, kv::call_output what) {
    bytes message = what.take_whole();
    const kv::call_id id = what.to;
    if (via.open.contains(id.stream)) { // a stream: the server counts what is unsent
        const std::size_t size = message.size();
        events_.after(microseconds{1}, [this, &from, boot = from.boot, id, size] {
            if (from.boot == boot) {
                host_.input(from, [this, &from, id, size](core::server& here) {
                    here.etcd_of(id.connection)->on_call_sent(id, size, host_.clock_of(from));
                });
            }
        });
    }
    if (from.is_witness && what.end != kv::error::no_leader) {
        violated("K8: a witness answers call {} of #{}", id.stream, id.connection);
    }
    if (from.is_witness && plan_.uses_all_ports) {
        violated("I46: a witness keeps its port open, and fails the calls there");
    }
    const bool is_refused = from.is_witness;
    const std::optional<kv::error> end = what.end;
    carry(via, &connection::to_client, [this, id, message = std::move(message), end, is_refused] {
        const auto known = connections_.find(id.connection);
        if (known == connections_.end() || !known->second.client_is_there) {
            return;
        }
        journal_.note(
            'k',
            known->second.client,
            "gets {} bytes for call {} of #{}{}",
            message.size(),
            id.stream,
            id.connection,
            end ? kv::status_of(*end).text : bytes_view{}
        );
        key_client& to = *clients_[known->second.client];
        is_refused ? to.leave() : to.on_message(id.stream, message, end);
    });
}

void key_world::stall(std::uint32_t on, std::uint32_t stream, nanoseconds how_long) {
    const bool is_new = connections_.at(on).stalled.try_emplace(stream).second;
    if (is_new) {
        events_.after(how_long, [this, on, stream] { read_on(on, stream); });
    }
}

/// The client reads what has gathered on the stream.
void key_world::read_on(std::uint32_t which, std::uint32_t stream) {
    const auto known = connections_.find(which);
    if (known == connections_.end()) {
        return;
    }
    const auto gathered = known->second.stalled.extract(stream);
    server* const from = server_of(known->second);
    if (gathered.empty() || from == nullptr) {
        return;
    }
    for (kv::call_output& each : gathered.mapped()) {
        pass_on(*from, known->second, std::move(each));
    }
}

/// The client learns that its connection is gone.
void key_world::lose(std::uint32_t which) {
    const auto lost = connections_.extract(which);
    if (!lost.empty() && lost.mapped().client_is_there) {
        journal_.note('k', lost.mapped().client, "loses #{}", which);
        clients_[lost.mapped().client]->on_closed();
    }
}

} // namespace conclave::ensemble
