/// The core's side of the connections of etcd clients.
#pragma once

#include "server/ports/etcd/call_port.hpp"
#include "server/ports/etcd/session.hpp"

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

namespace conclave::etcd {

class connection;

using connection_pointer = std::shared_ptr<connection>;

/// Passes calls from connections to the replica and answers back.
///
/// While the replica wants no more calls, they wait here in the order in which they came. Their
/// connections bound what waits, and a call that is given up leaves at once. Each connection gets
/// its answers of a batch at once.
///
/// Core thread only. The replica must outlive it.
class call_dispatcher {
public:
    explicit call_dispatcher(call_port& replica) : replica_(replica) {}

    void on_open(const connection_pointer& added);

    /// Takes what is in `what`, and leaves it empty.
    void on_requests(const connection_pointer& from, session_requests& what);

    void on_sent(
        const connection& from, const std::vector<std::pair<std::uint32_t, std::size_t>>& sizes
    );

    /// Its calls that have not ended have come by `on_requests`.
    void on_closed(const connection& gone);

    /// To be called after each batch of the core, also without answers.
    void deliver(std::vector<kv::call_output> answers);

    /// Asks all clients to leave; `when_closed` is called once there is no connection. Those that
    /// come later are closed at once.
    void stop(std::function<void()> when_closed);

    /// Closes all connections.
    void cut_off();

    [[nodiscard]] std::size_t connection_count() const { return connections_.size(); }

private:
    /// The part of one call that the replica has not got: its beginning, messages, or both.
    struct waiting_call {
        connection_pointer from;
        kv::call_id id;
        session_requests what{};
    };

    using waiting_list = std::list<waiting_call>;

    void begin(const connection_pointer& with, const session_requests& what);
    [[nodiscard]] session_requests&
    waiting_for(const connection_pointer& from, std::uint32_t stream);
    void give_up(const connection_pointer& from, std::uint32_t stream);
    void begin_waiting();
    void report_closed();
    [[nodiscard]] connection_pointer find(std::uint32_t number);

    call_port& replica_;
    std::unordered_map<std::uint32_t, connection_pointer> connections_;
    waiting_list waiting_;
    std::unordered_map<kv::call_id, waiting_list::iterator> waiting_places_;
    std::vector<kv::call> calls_;              ///< kept for its memory
    std::vector<connection_pointer> answered_; ///< likewise
    std::function<void()> when_closed_;        ///< empty while the server runs
    bool has_reported_ = false;                ///< by `when_closed_`
};

} // namespace conclave::etcd
