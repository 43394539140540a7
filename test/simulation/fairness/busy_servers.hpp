/// Three servers without faults, whose work takes simulated time.
#pragma once

#include "server/core/server.hpp"
#include "test/simulation/ensemble/schedule.hpp"
#include "test/support/memory_tables.hpp"

#include <array>
#include <functional>
#include <memory>

namespace conclave::fairness {

using std::chrono::nanoseconds;

/// The clients, which are all at the leader.
class client_side {
public:
    virtual ~client_side() = default;

    /// Gives the server what it wants of the requests that have arrived.
    virtual void feed(core::server& to, replica::instant now) = 0;

    /// `cost`: of the batch that has made the outputs. @return true if more can be fed at once
    virtual bool take(core::server& from, core::outputs& made, std::size_t cost) = 0;
};

/// The cost of a batch is measured from outside, so that work which the core does not count shows:
/// one for each row that it reads from the checkpoint, each output, and each 4 KiB of those. Small
/// checkpoints keep nearly all rows there.
class busy_servers {
public:
    /// A slow machine, so that thousands of rows take as long as a million on a real one.
    static constexpr std::chrono::microseconds time_per_cost{50};

    /// Returns once all three serve. `configured`: without the fields that name a server.
    busy_servers(
        const core::settings& configured, ensemble::schedule& events, client_side& clients
    );
    ~busy_servers();

    /// The server that has led first.
    [[nodiscard]] core::server& leader() const;

    /// A client has sent something.
    void wake_leader();

private:
    struct server;

    [[nodiscard]] replica::instant now() const;
    void wake(server& which);
    void give(server& to, nanoseconds after, std::function<void(core::server&)> input);
    void run_batch(server& of);
    void pass_on(server& from, core::outputs& made, nanoseconds after);

    ensemble::schedule& events_;
    client_side& clients_;
    std::array<std::unique_ptr<server>, 3> servers_;
    server* leader_ = nullptr;
};

} // namespace conclave::fairness
