/// Joins the replica to sockets, disk and clock: the core thread's event loop.
#pragma once

#include "server/core/replica/ports.hpp"
#include "server/core/server.hpp"
#include "server/ports/net/peers/ensemble_links.hpp"
#include "server/ports/net/sockets/event_loops.hpp"
#include "server/ports/net/sockets/settings.hpp"
#include "server/ports/net/sockets/socket_poller.hpp"
#include "server/ports/net/zookeeper/client_network.hpp"
#include "server/ports/net/zookeeper/client_service.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

namespace conclave::net {

/// How four-letter words are answered. With an empty `argument_size` there are none.
struct word_port {
    /// The number of octets that belong to the word, behind it; nothing if these four octets are
    /// none. Any thread.
    std::function<std::optional<std::size_t>(bytes_view first_four)> argument_size;

    /// The text; nothing: the connection is closed without one. `tenant` is that of the connection;
    /// empty: `default`. Core thread.
    std::function<std::optional<bytes>(
        bytes_view tenant, bytes_view word, bytes_view argument, replica::instant now
    )>
        answer;

    /// Gets the text, or nothing if it could not be made. Core thread.
    using receiver = std::function<void(std::optional<bytes> text)>;

    /// Is asked first, unless it is empty. Returns true if it will answer the word later.
    std::function<bool(bytes_view tenant, bytes_view word, const receiver& reply)> answer_later{};
};

/// How long an orderly stop may take.
struct stop_limits {
    std::chrono::milliseconds clients{
        5'000}; ///< for writes to be answered and connections to close
    std::chrono::milliseconds checkpoint{30'000}; ///< for the last checkpoint
};

/// Inputs are given to the replica as they come; outputs are taken once per batch, when everything
/// that was ready has been looked at: one submission to the log, one write per connection. Both
/// clocks are read once per batch.
///
/// Lives on the thread that calls `run`. The replica and the disk's ports must outlive it; the
/// disk's threads must have ended, or be silent, before it is destroyed, because they report to it.
class core_loop final : private client_service {
public:
    /// Opens the listening sockets.
    /// @throws std::runtime_error with a sentence for the operator
    core_loop(
        network_settings configured,
        core::server& server,
        replica::log_port& log,
        replica::checkpoint_port& checkpoints,
        word_port words
    );
    ~core_loop() override;
    core_loop(const core_loop&) = delete;
    core_loop& operator=(const core_loop&) = delete;

    /// Starts the replica, which has recovered, and accepts clients; returns when `stop` has taken
    /// its course, or when the replica needs a restart and its clients are gone. Whatever the
    /// replica throws (`rows::corrupt_state`) comes out here: the server must restart. In both
    /// cases, the network threads and the TLS thread have ended.
    void run();

    /// The other servers of the ensemble, what reads the log and the checkpoint for them, and who
    /// is told the text of each membership that comes into force. Before `run`; all must outlive
    /// the loop's last batch.
    void join_ensemble(
        ensemble_links& links,
        replica::history_port& history,
        replica::snapshot_port& snapshots,
        std::function<void(const bytes&)> on_members
    );

    /// To be called on the core thread as soon as the replica has started. Before `run`.
    void call_when_started(std::function<void()> what) { when_started_ = std::move(what); }

    /// Takes what the replica tells for the audit log, on the core thread; must not wait. Before
    /// `run`.
    void set_audit(std::function<void(std::vector<replica::audit_event>)> to) {
        audit_ = std::move(to);
    }

    /// Takes `core::outputs::revocations`, on the core thread; must not wait. Before `run`.
    void set_revocation_receiver(std::function<void(std::vector<bytes>)> to) {
        revocations_ = std::move(to);
    }

    /// Takes what the replica answers to etcd clients: on the core thread, at the end of each
    /// batch, also of one without answers, since the replica may want more calls then. Before
    /// `run`.
    void set_call_receiver(std::function<void(std::vector<kv::call_output>)> to) {
        calls_ = std::move(to);
    }

    /// An orderly stop also waits while `has_clients` is true, within the same limit. It is asked
    /// at the end of each batch. Before `run`.
    void set_other_clients(std::function<bool()> has_clients) {
        has_other_clients_ = std::move(has_clients);
    }

    /// Required if the replica has SASL. Before `run`; the port must outlive the last batch.
    void set_login_port(zookeeper::login_port& logins) { logins_ = &logins; }

    /// For inputs that come by other ways: opens a batch and gives its time. Core thread.
    [[nodiscard]] replica::instant begin_input();

    /// Calls `look` at once, or as soon as no entry is partly applied. Core thread.
    void when_state_is_whole(std::function<void()> look);

    // ---- any thread ----

    /// Calls `input(server, now)` on the core thread, within a batch.
    void post_input(std::function<void(core::server&, replica::instant)> input);

    /// Without an outcome, the connection is closed unanswered, and the client tries another
    /// server.
    void on_login(zookeeper::connection_id of, std::optional<sasl::outcome> checked);

    /// Begins an orderly stop: accepts no client, answers the accepted writes, closes all
    /// connections, asks for a last checkpoint and waits for it. A second call changes nothing.
    void stop(stop_limits limits = {});

    void announce_client_port(std::uint16_t port) { network_.announce_port(port); }

    [[nodiscard]] const client_network& network() const { return network_; }

    // ---- core thread, and before `run` ----

    /// A client inside this process, without a socket: it speaks frames like any other. `to` is
    /// called on the core thread with frames (lengths included), and with `is_over` when nothing
    /// more will come; it must not call back. It says false if it takes no more: the client is
    /// closed then, as one whose socket is full.
    using local_receiver = std::function<bool(bytes frames, bool is_over)>;
    [[nodiscard]] zookeeper::connection_id
    open_local(zookeeper::peer_address peer, const identities& granted, local_receiver to);

    /// Whole frames, lengths included. The client bounds what it has asked and not been answered.
    void send_local(zookeeper::connection_id from, bytes_view frames);

    /// `to` is not called again.
    void close_local(zookeeper::connection_id gone);

    /// For signals and whatever else is to happen on the core thread.
    [[nodiscard]] asio::io_context& context() { return loops_.core(); }

    /// For what has to do with TLS and takes long. Has a thread if this is called before `run`.
    [[nodiscard]] asio::io_context& tls_context() { return loops_.tls(); }

private:
    enum class stop_phase {
        running,
        closing_clients,
        waiting_for_checkpoint,
        closing_for_restart,
        stopped,
    };

    struct local_client {
        local_receiver to;
        bytes held{}; ///< frames that wait for its turn
    };

    // core_clients.cpp
    void on_connect(const connection_pointer& from) override;
    void on_frames(const connection_pointer& from, bytes_view frames) override;
    void on_ready(const connection_pointer& from) override;
    void on_room(const connection_pointer& from) override;
    void on_word(const connection_pointer& from, bytes_view word, bytes_view argument) override;
    void on_disconnect(const connection_pointer& gone) override;
    [[nodiscard]] std::optional<std::size_t> word_argument_size(bytes_view first_four
    ) const override;
    void feed_client(const connection_pointer& from, bytes_view frames);
    [[nodiscard]] bool wants(zookeeper::connection_id from, bytes_view frames) const;
    void hand_to_logins();
    void deliver_outputs();
    void give_turns();
    void deliver_to_local(zookeeper::client_output output);
    void give_local_turns();
    void close_all_local();
    void close_all_at_once();

    // core_loop.cpp
    void open_batch();
    void close_batch();
    void work_when_idle();
    void note_stretch(replica::time_point opened_at);
    void hand_to_disk();
    void hand_to_peers();
    void hand_to_snapshots();
    void arm_timer();
    void on_timer();
    void begin_stop(stop_limits limits);
    void begin_restart();
    void cut_off_clients();
    [[nodiscard]] bool has_clients() const;
    void continue_stop();
    void limit_stop(std::chrono::milliseconds from_now);
    void on_stop_limit();

    event_loops loops_;
    socket_poller& poller_; ///< of the core thread
    core::server& replica_;
    replica::log_port& log_;
    replica::checkpoint_port& checkpoints_;
    word_port words_;
    ensemble_links* links_ = nullptr;
    replica::history_port* history_ = nullptr;
    zookeeper::login_port* logins_ = nullptr;
    std::function<void(const bytes&)> on_members_;
    std::function<void(std::vector<replica::audit_event>)> audit_;
    std::function<void(std::vector<bytes>)> revocations_;
    std::function<void(std::vector<kv::call_output>)> calls_;
    replica::snapshot_port* snapshots_ = nullptr;
    client_network network_;

    std::function<void()> when_started_;
    replica::instant now_; ///< of the open batch
    bool is_batch_open_ = false;
    replica::time_point last_batch_ended_{};
    core::outputs outputs_; ///< kept for its memory
    timer deadline_timer_;
    std::optional<replica::time_point> armed_for_;

    stop_phase stopping_ = stop_phase::running;
    stop_limits stop_limits_;
    timer stop_timer_;
    std::function<bool()> has_other_clients_;
    bool awaits_entries_ = true; ///< a checkpoint cannot begin within an entry

    std::unordered_map<zookeeper::connection_id, connection_pointer> clients_;
    std::unordered_map<zookeeper::connection_id, local_client> local_clients_;
    std::vector<zookeeper::connection_id> waiting_local_; ///< those with held frames
    std::vector<std::function<void()>> awaiting_whole_state_;
    std::vector<connection_pointer> waiting_for_turn_; ///< the core has their turn
};

} // namespace conclave::net
