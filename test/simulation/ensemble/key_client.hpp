/// A simulated etcd client: draws calls, moves between servers, and checks everything that comes
/// back.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "test/simulation/ensemble/coverage.hpp"
#include "test/simulation/ensemble/journal.hpp"
#include "test/simulation/ensemble/key_requests.hpp"
#include "test/simulation/ensemble/lease_promises.hpp"
#include "test/simulation/ensemble/watch_call.hpp"

#include <string>

namespace conclave::ensemble {

/// A call as its client begins it.
struct new_call {
    std::uint32_t stream{};
    kv::method what{};
    bytes request;
    bool needs_leader = false;
};

/// The network, as an etcd client uses it. A client numbers the streams of a connection and uses
/// each number once.
class key_client_host {
public:
    virtual ~key_client_host() = default;

    /// Connects to some server. `key_client::on_closed` tells if there is none.
    /// @return the connection
    virtual std::uint32_t connect(std::uint32_t client) = 0;

    virtual void begin(std::uint32_t on, std::vector<new_call> calls) = 0;

    /// One more message on a stream.
    virtual void send(std::uint32_t on, std::uint32_t stream, bytes message) = 0;

    /// Nothing more of that call arrives.
    virtual void abandon(std::uint32_t on, std::uint32_t stream) = 0;

    /// Does not read the stream for a while.
    virtual void stall(std::uint32_t on, std::uint32_t stream, nanoseconds how_long) = 0;

    virtual void close(std::uint32_t on) = 0;

    [[nodiscard]] virtual server_clocks clocks() const = 0;
};

/// Shared by all etcd clients of a world.
struct key_scene {
    const key_book& book;
    lease_promises& promises;
    coverage& reached;
    bool has_full_disks = false; ///< they refuse writes at times
    zxid newest_seen;            ///< some client has been shown the history up to here
};

/// Checked here: answers are what the history says (K1); nothing that was asked later is older than
/// what some client had seen (K2); an answered write is in the history (K3); leases exist as long
/// as the answers say (K6, with `lease_promises`). `watch_call` checks K4 and K5.
class key_client {
public:
    key_client(
        std::uint32_t number,
        const key_plan& plan,
        random_source random,
        key_client_host& host,
        key_scene& scene
    );

    /// Does what is due. @return when to call again
    nanoseconds act(nanoseconds now);

    /// From now on it waits for every answer. Then `stop_asking`.
    void behave() { is_behaving_ = true; }

    void stop_asking() { is_asking_ = false; }

    void on_message(std::uint32_t stream, bytes_view message, std::optional<kv::error> end);
    void on_closed();
    void leave();

    /// Nothing that it asked for is missing.
    [[nodiscard]] bool is_settled();

    // key_liveness.cpp
    void abandon_leases();
    void abandon_compactions();
    void flood_for(nanoseconds duration);
    void mark_progress();
    void check_progress();

    /// K3: real clients repeat a redirected write, so it must not have been executed.
    void check_redirected_writes() const;

    [[nodiscard]] std::size_t watch_count() const;

    [[nodiscard]] std::string describe() const;

private:
    struct asked_call {
        drawn_request request;
        std::uint64_t tag = 0; ///< of a write
        bool needs_leader = false;
        zxid floor;                ///< `newest_seen` when it was asked
        std::int64_t revision = 0; ///< the newest that this server had shown to this client
        server_clocks clocks;      ///< when it was asked; for what depends on time
    };

    struct own_lease {
        std::int64_t id{};
        std::chrono::seconds ttl{};
        bool is_kept = false; ///< it is renewed all the time
        nanoseconds renewed_at{};
    };

    struct asked_renewal {
        std::int64_t lease{};
        zxid floor;
        server_clocks clocks;
        std::uint64_t leader_count{}; ///< that the run had had
    };

    struct progress_mark {
        std::optional<std::uint32_t> connection;
        std::uint32_t next_stream{};
        zxid seen;
        std::int64_t revision{};
    };

    // key_client.cpp
    void connect();
    void misbehave();
    void ask_in_burst();
    void ask_about_watches();
    void create_watch(watch_wish wanted);
    void renew_leases(nanoseconds now);
    [[nodiscard]] drawn_request draw();
    [[nodiscard]] drawn_request draw_question();
    [[nodiscard]] new_call prepare(drawn_request request);

    // key_client_judgement.cpp
    void judge(const asked_call& asked, bytes_view message, kv::error end);
    void judge_error(const asked_call& asked, kv::error failed);
    void judge_read(const asked_call& asked, std::int64_t revision, bytes_view message);
    void judge_write(const asked_call& asked, std::int64_t revision, bytes_view message);
    void judge_watches(bytes_view message);
    [[nodiscard]] bool may_fail(const asked_call& asked, kv::error failed) const;
    [[nodiscard]] const decided_order* order_of(const asked_call& asked, bytes_view message) const;
    void note_seen(std::int64_t revision);

    // key_client_leases.cpp
    void on_granted(const asked_call& asked, bytes_view message);
    void judge_renewal(bytes_view message);
    void judge_time_to_live(const asked_call& asked, bytes_view message);
    void judge_keys(const asked_call& asked, const kv::lease_time_to_live_response& told);
    void judge_lease_list(const asked_call& asked, bytes_view message);
    void judge_existence(std::int64_t lease, bool exists, zxid floor) const;
    void forget_lease(std::int64_t id);

    [[nodiscard]] std::string name() const { return fmt::format("etcd client {}", number_); }

    std::uint32_t number_;
    const key_plan& plan_;
    random_source random_;
    key_client_host& host_;
    key_scene& scene_;
    key_requests requests_;
    bool is_behaving_ = false;
    bool is_asking_ = true;
    std::uint64_t tag_count_ = 0;
    std::vector<own_lease> leases_;
    std::vector<std::uint64_t> redirected_tags_;
    progress_mark marked_;
    zxid abandoned_until_; ///< it renews no lease that was granted up to there

    // Of the connection.
    std::optional<std::uint32_t> connection_;
    std::uint32_t next_stream_ = 1;
    std::int64_t newest_revision_ = 0; ///< that the server has shown
    std::map<std::uint32_t, asked_call> calls_;
    std::set<std::uint32_t> abandoned_;
    std::uint32_t watch_stream_ = 0;
    std::optional<watch_call> watches_;
    std::uint32_t renewal_stream_ = 0;
    std::deque<asked_renewal> renewals_;

    std::vector<watch_wish> wanted_watches_; ///< interrupted ones, to be continued
};

} // namespace conclave::ensemble
