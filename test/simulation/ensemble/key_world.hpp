/// The part of a world that etcd clients see: the clients, their connections, and the history of
/// their keys.
#pragma once

#include "test/simulation/ensemble/key_client.hpp"
#include "test/simulation/ensemble/server.hpp"

#include <functional>
#include <unordered_map>

namespace conclave::ensemble {

/// The world around the keys, as `key_world` uses it.
class key_server_host {
public:
    virtual ~key_server_host() = default;

    /// Something comes to the server: now, or when it wakes up.
    virtual void input(server& to, std::function<void(core::server&)> what) = 0;

    [[nodiscard]] virtual replica::instant clock_of(const server& of) const = 0;

    /// Stops the process and starts another one.
    virtual void restart(server& of) = 0;
};

/// Draws from a source of its own. Without clients of this kind it has no influence on a run.
class key_world final : public key_client_host {
public:
    using server_map = std::map<server_id, std::unique_ptr<server>>;

    key_world(
        std::uint64_t seed,
        std::uint32_t port_count,
        key_server_host& host,
        const server_map& servers,
        schedule& events,
        journal& story,
        coverage& reached
    );

    // ---- the beginning ----

    void limit_backlog(std::size_t call_count) {
        plan_.backlog_max = std::min(plan_.backlog_max, call_count);
    }

    /// `has_full_disks`: they refuse writes at times. `is_fixed`: no server ever joins or leaves.
    void begin(bool has_full_disks, bool is_fixed);

    void lift_quota() { plan_.quota = 0; }

    void configure(core::settings& of) const;

    /// Of the protocol between two servers.
    [[nodiscard]] std::uint16_t link_version(server_id one, server_id other) const;

    // ---- what servers do ----

    /// `made`: what `committed` contains.
    void on_committed(const zab::entry& committed, const entries::transaction& made);

    /// K7: servers that have finished the same orders have the same state.
    void observe(const server& of);

    void note_proposals(const server& of, const std::vector<zab::log_record>& records);
    void deliver(server& from, std::vector<kv::call_output> outputs);

    /// All outputs of the server are taken.
    void on_flushed(server& of);

    /// The server is about to stop.
    void on_stop(const server& of);

    // ---- the liveness mode ----

    struct progress_mark {
        std::uint64_t answer_count{};
        zxid committed;
    };

    /// From now on, each client also writes so many bytes per second, whatever the answers.
    void flood(std::uint64_t rate) { plan_.flood_rate = rate; }

    [[nodiscard]] progress_mark mark_progress();
    void check_progress(const progress_mark& since);

    /// No client renews the present leases any more. @return those that must expire soon
    [[nodiscard]] std::vector<std::int64_t> abandon_leases();
    void check_expired(const std::vector<std::int64_t>& dead_leases) const;

    // ---- the end ----

    void behave();
    void stop_asking();

    /// K8: all clients have everything that they asked for, and leases that are not renewed are
    /// gone.
    [[nodiscard]] bool is_settled();

    void check_final_state(const server& of) const;

    [[nodiscard]] std::string describe() const;

private:
    /// A message of a client on one connection: it begins calls, adds to one, or gives one up.
    struct client_input {
        std::vector<new_call> begun;
        std::uint32_t stream = 0; ///< 0: it begins calls
        std::optional<bytes> message;
    };

    struct connection {
        std::uint32_t client{};
        server_id server;
        std::uint64_t boot{};
        bool client_is_there = true;
        bool is_known = false;   ///< the server has put it into its tenant
        bool is_closed = false;  ///< by the port
        nanoseconds to_server{}; ///< newest arrival
        nanoseconds to_client{};
        std::deque<client_input> inbox; ///< at the server, which has not taken it yet
        std::set<std::uint32_t> open;   ///< calls that the server has begun and not ended
        std::map<std::uint32_t, std::deque<kv::call_output>> stalled; ///< unread, by stream
    };

    struct seen_server {
        std::uint64_t boot{};
        zxid finished;
        std::int64_t compacted{};
        std::size_t behind_count{};
        bool has_unfinished = false;
        bool is_idle_due = false;
        std::set<std::uint32_t> held_back; ///< connections with calls that it did not want yet
    };

    // key_connections.cpp
    std::uint32_t connect(std::uint32_t client) override;
    void begin(std::uint32_t on, std::vector<new_call> calls) override;
    void send(std::uint32_t on, std::uint32_t stream, bytes message) override;
    void abandon(std::uint32_t on, std::uint32_t stream) override;
    void stall(std::uint32_t on, std::uint32_t stream, nanoseconds how_long) override;
    void close(std::uint32_t on) override;
    [[nodiscard]] server_clocks clocks() const override;
    void act(std::uint32_t client);
    void carry(connection& via, nanoseconds connection::*newest, std::function<void()> what);
    void send_input(std::uint32_t to, client_input what);
    void feed(server& at, std::uint32_t which);
    [[nodiscard]] static bool
    is_wanted(const core::server& by, std::uint32_t which, const client_input& what);
    void take(server& at, std::uint32_t which, connection& via, client_input& what);
    void hang_up(std::uint32_t which);
    void pass_on(server& from, connection& via, kv::call_output what);
    void read_on(std::uint32_t which, std::uint32_t stream);
    void lose(std::uint32_t which);
    [[nodiscard]] server* server_of(const connection& via) const;

    // key_liveness.cpp
    [[nodiscard]] bool is_port_open(const server& of) const;
    void close_port(const server& of);

    // key_world.cpp
    [[nodiscard]] seen_server& seen(const server& of);
    void upgrade(server_id which);
    void check_reads(const server& of, std::int64_t revision) const;
    void check_size(const server& of) const;
    void check_changes(const server& of) const;
    void check_leases(const server& of) const;
    void check_watches(const server& of) const;

    random_source random_;
    key_plan plan_;
    key_server_host& host_;
    const server_map& servers_;
    schedule& events_;
    journal& journal_;
    coverage& reached_;
    bool is_healing_ = false;
    key_book book_;
    lease_promises promises_;
    key_scene scene_;
    std::vector<std::unique_ptr<key_client>> clients_;
    std::map<std::uint32_t, connection> connections_;
    std::uint32_t next_connection_ = 1;
    std::map<server_id, seen_server> seen_;
    std::unordered_map<zxid, rows::digest> digests_;
    std::set<server_id> old_; ///< servers whose version has no keys
};

} // namespace conclave::ensemble
