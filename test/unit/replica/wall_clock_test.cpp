/// Servers whose wall clock is wrong, and set right while they run or when they do not.
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds day = 24h;

/// A server that looks for expired nodes each second, and its client.
class clocked_server {
public:
    explicit clocked_server(std::chrono::milliseconds ahead) { start(ahead); }

    /// A new process after a while without one; its clock is `ahead` of the right time.
    void start(std::chrono::milliseconds ahead, std::chrono::milliseconds slept = 0ms) {
        const replica::instant before = server_ ? server_->now() : replica_driver::first_instant;
        const std::chrono::milliseconds shift = slept + ahead - ahead_;
        ahead_ = ahead;
        server_.reset();
        core::settings configured;
        configured.preparation.extended_types = true;
        configured.reaper.check_interval = 1s;
        server_.emplace(
            disk_, configured, replica::instant{before.monotonic, before.wall_ms + shift.count()}
        );
        client_ = server_->open();
    }

    void correct_clock() {
        server_->set_wall_clock(-ahead_);
        ahead_ = {};
    }

    /// With a time to live.
    stat create(bytes_view path, std::chrono::milliseconds ttl) {
        bytes frame =
            create_frame(++id_, path, {}, create_mode::persistent_ttl, opcode::create_ttl);
        jute::writer{frame}(std::int64_t{ttl.count()});
        const received_frame reply = server_->call(client_, frame);
        REQUIRE(reply.header.error == errc::ok);
        return reply.stat_at_end();
    }

    void advance(std::chrono::milliseconds by) { server_->advance(by); }

    [[nodiscard]] bool has(bytes_view path) {
        return server_->server().zookeeper().nodes().find(path).has_value();
    }

    /// What a right clock shows.
    [[nodiscard]] std::int64_t right_ms() const { return server_->now().wall_ms - ahead_.count(); }

private:
    replica_disk disk_;
    std::chrono::milliseconds ahead_{};
    std::optional<replica_driver> server_;
    replica_driver::connection client_{};
    std::int32_t id_ = 0;
};

} // namespace

TEST_CASE("wall clock: stats show the right time as soon as the clock is right", "[wall clock]") {
    const std::chrono::milliseconds ahead = GENERATE(2s, 1h, 24h, 24h * 365 * 20, -24h);
    clocked_server here{ahead};
    here.create("/before", 1h);
    here.correct_clock();
    const stat made = here.create("/after", 1h);
    CHECK(made.ctime_ms == here.right_ms());
    CHECK(made.mtime_ms == here.right_ms());
    here.start(0ms);
    CHECK(here.create("/restarted", 1h).ctime_ms == here.right_ms());
}

TEST_CASE(
    "wall clock: a node goes after its time to live whatever the clock showed", "[wall clock]"
) {
    const std::chrono::milliseconds ahead =
        GENERATE(2s, 1h, 24h, 24h * 365 * 20, -24h, -24h * 365 * 50);
    clocked_server here{ahead};
    here.create("/before", 10s);
    here.correct_clock();
    here.create("/after", 10s);
    here.advance(9s);
    CHECK(here.has("/before"));
    CHECK(here.has("/after"));
    here.advance(3s);
    CHECK_FALSE(here.has("/before"));
    CHECK_FALSE(here.has("/after"));
}

TEST_CASE("wall clock: a correction while no server runs does not keep nodes", "[wall clock]") {
    clocked_server here{day};
    here.create("/short", 10s);
    here.start(0ms);
    here.advance(12s);
    CHECK_FALSE(here.has("/short"));
}

TEST_CASE(
    "wall clock: nodes outlive the correction of a clock that was never set", "[wall clock]"
) {
    clocked_server here{-24h * 365 * 50};
    here.create("/kept", 60s);
    here.correct_clock();
    here.advance(5s);
    CHECK(here.has("/kept"));
    here.start(0ms);
    here.advance(5s);
    CHECK(here.has("/kept"));
    here.advance(60s);
    CHECK_FALSE(here.has("/kept"));
}

TEST_CASE("wall clock: a node gets older while no server runs", "[wall clock]") {
    clocked_server here{0ms};
    here.create("/long", 1h);
    here.create("/short", 10min);
    here.start(0ms, 30min);
    here.advance(2s);
    CHECK(here.has("/long"));
    CHECK_FALSE(here.has("/short"));
}

TEST_CASE("wall clock: a node that is applied during an election has its time", "[wall clock]") {
    core::settings configured;
    configured.preparation.extended_types = true;
    configured.reaper.check_interval = 1s;
    replica_ensemble servers{3, configured};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        servers.start(id);
    }
    const std::uint32_t late = servers.elect();
    const replica_driver::connection client = servers[late].connect();
    servers[late].send(client, connect_frame(30'000));
    servers.settle();
    servers[late].set_wall_clock(-1h);
    bytes frame = create_frame(1, "/a", {}, create_mode::persistent_ttl, opcode::create_ttl);
    jute::writer{frame}(std::int64_t{5000});
    servers[late].send(client, frame);
    servers.deliver_once();
    servers.crash(late);

    const tree::tree& nodes = servers[servers.elect()].server().zookeeper().nodes();
    servers.run_for(4s);
    CHECK(nodes.find("/a"));
    servers.run_for(3s);
    CHECK_FALSE(nodes.find("/a"));
}
