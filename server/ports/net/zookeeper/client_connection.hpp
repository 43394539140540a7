/// One client's socket.
#pragma once

#include "server/core/zookeeper/sessions/connection.hpp"
#include "server/ports/net/sockets/asio.hpp"
#include "server/ports/net/sockets/memory_budget.hpp"
#include "server/ports/net/sockets/output_queue.hpp"
#include "server/ports/net/sockets/send_ring.hpp"
#include "server/ports/net/sockets/stream_socket.hpp"
#include "server/ports/net/sockets/timed_connection.hpp"
#include "server/ports/net/zookeeper/client_input.hpp"
#include "server/ports/net/zookeeper/client_service.hpp"

#include <chrono>
#include <memory>

namespace conclave::net {

class io_shard;

/// Reads frames when it has the turn (`client_service`), writes what the core delivers, never
/// blocks.
///
/// Costs little while idle: it waits for readability without a buffer, and what it has neither cut
/// nor sent is empty. Bounds: it does not read while more than `output_pause_size` is unsent (until
/// half of that is left), and it is dropped beyond `output_size_max` or when such output makes no
/// progress. When it is closed in good order, output is sent, the write side is shut, and input is
/// drained for a while, because closing a socket with unread input resets the connection and may
/// eat the last reply. Its unfinished input and unsent output count against the `common_budgets`.
///
/// Lives on the thread of its shard; kept alive by what it waits for, and by the core from
/// `on_connect` to `on_disconnect`.
class client_connection final : public timed_connection,
                                public evictable,
                                public std::enable_shared_from_this<client_connection> {
public:
    client_connection(
        stream_socket socket, const tcp::endpoint& peer, io_shard& shard, client_service& core
    );
    client_connection(const client_connection&) = delete;
    client_connection& operator=(const client_connection&) = delete;

    /// Reports the connection to the core and starts to read.
    void start();

    /// Queues frames that the next `apply` is to send.
    /// @return true if `unsent` may be sent first: the socket is plain, and nothing was queued
    [[nodiscard]] bool enqueue(bytes frames);

    /// Precondition: `enqueue` has returned true. Valid until the next non-const call.
    [[nodiscard]] send_ring::message unsent() const {
        return {*socket_.plain_descriptor(), output_.front()};
    }

    /// Takes the first `size` bytes of `unsent` out of the queue.
    void on_sent(std::size_t size) { output_.consume(size); }

    /// Sends what is queued, then does what the core asks for. Does nothing once closed.
    void apply(const connection_pointer& self, delivery::next_step next, bool tells_room);

    [[nodiscard]] bool on_sweep(time_point now) override;

    void evict(std::string_view reason) override;

    /// Any thread.
    [[nodiscard]] zookeeper::peer_address peer() const;

    /// Who the client has proved to be by a certificate. Any thread, once started.
    [[nodiscard]] std::optional<bytes> certificate_subject() const {
        return socket_.tls() == nullptr ? std::nullopt : socket_.tls()->peer_subject();
    }

    /// Any thread.
    [[nodiscard]] io_shard& shard() { return shard_; }

    /// Any thread.
    [[nodiscard]] bytes_view tenant() const { return socket_.tenant(); }

    /// The core's notes about this connection, which it alone may look at.
    struct core_notes {
        zookeeper::connection_id id;
        bytes held;              ///< frames that the replica does not want yet
        bool is_closing = false; ///< it was told to close, or is gone
    };

    core_notes& notes_of_core() { return notes_of_core_; }

    /// When the newest of what it has handed over was read. For whoever has the turn.
    [[nodiscard]] time_point arrived() const { return arrived_; }

private:
    enum class phase {
        open,
        flushing, ///< nothing more is taken from the client; the rest of the output is being sent
        draining, ///< everything is sent and the write side is shut
        closed,
    };

    // Input.
    void wait_readable(connection_pointer self);
    void on_readable(connection_pointer self);
    void on_input(connection_pointer self, bytes_view data);
    void advance(connection_pointer self);
    void hand_over(connection_pointer self, const client_input::item& what);
    void refuse_length(const connection_pointer& self);
    void take_turn(const connection_pointer& self);
    void tell_room(const connection_pointer& self);

    // Output.
    void send(const connection_pointer& self);
    void wait_writable(connection_pointer self);
    void note_backlog(const connection_pointer& self, bool made_progress);

    // End.
    void close_after_output(const connection_pointer& self);
    void shut_down(const connection_pointer& self);
    void drop(const connection_pointer& self, std::string_view reason);
    void close(const connection_pointer& self);
    void set_deadline(const connection_pointer& self, std::chrono::milliseconds from_now);
    void watch(const connection_pointer& self);

    void clear_deadline() { deadline_ = time_point::max(); }

    stream_socket socket_;
    io_shard& shard_;
    client_service& core_;
    client_input input_;
    output_queue output_;
    memory_budget::account request_memory_;
    memory_budget::account answer_memory_;
    std::size_t oversize_ = 0; ///< of output that came in one piece while there was room
    time_point deadline_ = time_point::max();
    tcp::endpoint peer_;
    time_point arrived_{};
    phase phase_ = phase::open;
    delivery::next_step turn_ =
        delivery::next_step::none; ///< a turn that waits for the output to shrink
    bool is_reading_ = false;      ///< waits for readability
    bool is_writing_ = false;      ///< waits for writability
    bool is_paused_ = false;       ///< too much is unsent
    bool tells_room_ = false;      ///< as soon as all is sent
    bool is_watched_ = false;      ///< by the shard's sweep
    bool has_peer_ended_ = false;  ///< it will send nothing more
    core_notes notes_of_core_;
};

} // namespace conclave::net
