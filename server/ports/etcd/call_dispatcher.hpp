/// The core's side of the connections of etcd clients.
#pragma once

#include "server/ports/etcd/call_port.hpp"
#include "server/ports/etcd/session.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

namespace conclave::etcd {

class connection;

using connection_pointer = std::shared_ptr<connection>;

/// Passes calls from connections to the replica and answers back.
///
/// Calls and messages that the replica does not want yet wait here, apart for each connection. The
/// streams of a connection take turns, and their messages do not wait for its calls. Connections
/// bound what waits, and a call that is given up leaves at once. Each connection gets its answers
/// of a batch at once.
///
/// Core thread, except where said. The replica must outlive it.
class call_dispatcher {
public:
    explicit call_dispatcher(call_port& replica) : replica_(replica) {}

    /// `seen_count`: the `change_count` before the connection has read anything.
    void on_open(const connection_pointer& added, std::uint64_t seen_count);

    /// Takes what is in `what`, and leaves it empty.
    void on_requests(const connection_pointer& from, session_requests& what);

    void on_sent(
        const connection& from, const std::vector<std::pair<std::uint32_t, std::size_t>>& sizes
    );

    /// Its calls that have not ended have come by `on_requests`.
    void on_closed(const connection& gone);

    /// To be called after each batch of the core, also without answers.
    void deliver(std::vector<kv::call_output> answers);

    /// See `endpoint::set_available`.
    void set_available(bool available);

    /// Any thread.
    [[nodiscard]] bool is_available() const { return change_count_ % 2 == 0; }

    /// How often the availability has changed. Any thread.
    [[nodiscard]] std::uint64_t change_count() const { return change_count_; }

    /// Asks all clients to leave; `when_closed` is called once there is no connection. Those that
    /// come later are closed at once.
    void stop(std::function<void()> when_closed);

    /// Closes all connections.
    void cut_off();

    /// Closes that connection, if it is open.
    void cut_off(std::uint32_t number);

    [[nodiscard]] std::size_t connection_count() const { return connections_.size(); }

private:
    using call_queue = std::map<std::uint32_t, started_call>; ///< by stream

    /// The calls and messages of one connection that the replica has not got.
    struct waiting_work {
        connection_pointer from;
        call_queue reads{}; ///< apart, because they pass while writes wait
        call_queue others{};
        std::map<std::uint32_t, std::deque<call_message>> messages{}; ///< by stream; none is empty
        std::uint32_t served_last = 0;                                ///< of those streams

        [[nodiscard]] bool has_calls() const { return !reads.empty() || !others.empty(); }
    };

    using waiting_list = std::list<waiting_work>;

    [[nodiscard]] static kv::call view_of(const connection& with, const started_call& call);
    [[nodiscard]] waiting_work* find_waiting(const connection& of);
    [[nodiscard]] waiting_work& waiting_for(const connection_pointer& from);
    void begin_or_keep(const connection_pointer& from, std::vector<started_call>& calls);
    void pass_or_keep(const connection_pointer& from, std::vector<call_message>& messages);
    void give_up(const connection_pointer& from, std::uint32_t stream);
    void begin_from(call_queue& queue, const connection& of, session_requests& taken);
    [[nodiscard]] bool take_turn(waiting_work& of);
    void report_ends();
    void give_turns();
    void report_closed();
    [[nodiscard]] connection_pointer find(std::uint32_t number);

    call_port& replica_;
    std::atomic<std::uint64_t> change_count_{0};
    std::unordered_map<std::uint32_t, connection_pointer> connections_;
    waiting_list waiting_; ///< in the order of their turns
    std::unordered_map<std::uint32_t, waiting_list::iterator> waiting_places_;
    std::deque<kv::call_id> ended_;  ///< not reported yet; stream 0: the whole connection
    std::size_t reported_count_ = 0; ///< in this batch

    std::vector<kv::call> calls_;              ///< kept for its memory
    std::vector<connection_pointer> answered_; ///< likewise
    std::function<void()> when_closed_;        ///< empty while the server runs
    bool has_reported_ = false;                ///< by `when_closed_`
};

} // namespace conclave::etcd
