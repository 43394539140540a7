#include "server/ports/net/sockets/common_budgets.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/net/network_fixture.hpp"

#include <catch2/catch.hpp>

#include <deque>

namespace conclave::net {

namespace {

using namespace std::chrono_literals;

constexpr std::size_t page = memory_budget::unit_size;

struct memory_holder final : evictable {
    memory_holder(const std::shared_ptr<memory_budget>& of, std::size_t size) : account(of, *this) {
        account.hold(size);
    }

    void evict(std::string_view /*reason*/) override { is_evicted = true; }

    void stall() {
        for (int count = 0; count < memory_budget::stall_sweep_count; ++count) {
            account.on_sweep(true);
        }
    }

    bool is_evicted = false;
    memory_budget::account account;
};

std::shared_ptr<memory_budget> budget_of(std::size_t size_max, std::size_t stalled_size_max) {
    return std::make_shared<memory_budget>(memory_budget::limits{size_max, stalled_size_max}, "");
}

struct descriptor_holder final : evictable {
    explicit descriptor_holder(descriptor_budget::lease given) : lease(std::move(given)) {
        lease.set_owner(this);
    }

    void evict(std::string_view /*reason*/) override { is_evicted = true; }

    bool is_evicted = false;
    descriptor_budget::lease lease;
};

/// A budget of 16 descriptors.
struct descriptor_scene {
    descriptor_holder& connect(const char* from = "127.0.0.1") {
        return all.emplace_back(budget->admit(this, asio::ip::make_address(from), now));
    }

    void connect_busy(int count, const char* from = "127.0.0.1") {
        for (; count > 0; --count) {
            connect(from).lease.mark_used();
        }
    }

    [[nodiscard]] auto evicted_count() const {
        return std::ranges::count(all, true, &descriptor_holder::is_evicted);
    }

    std::shared_ptr<descriptor_budget> budget = std::make_shared<descriptor_budget>(16);
    descriptor_budget::time_point now{1h};
    std::deque<descriptor_holder> all;
};

bool gets_its_echo(test::posix_client& client) {
    client.send(test::framed("hello"));
    return client.receive_frame() == "hello";
}

} // namespace

// ---- memory ----

TEST_CASE("memory budget: the largest holder is evicted and not the one that asks", "[net]") {
    const auto budget = budget_of(10 * page, 10 * page);
    const memory_holder largest{budget, 9 * page};
    const memory_holder second{budget, 8 * page};
    memory_holder small{budget, 2 * page};
    CHECK_FALSE(largest.is_evicted);
    small.account.hold(3 * page);
    CHECK(largest.is_evicted);
    CHECK_FALSE((second.is_evicted || small.is_evicted));
    CHECK(budget->used() == 11 * page);
}

TEST_CASE("memory budget: a single holder may have any size and returns it at its end", "[net]") {
    const auto budget = budget_of(10 * page, 10 * page);
    {
        memory_holder alone{budget, 1'000 * page};
        alone.stall();
        CHECK_FALSE(alone.is_evicted);
    }
    CHECK(budget->used() == 0);
}

TEST_CASE("memory budget: stalled holders are evicted before a larger one that reads", "[net]") {
    const auto budget = budget_of(10 * page, 10 * page);
    memory_holder stalled{budget, 6 * page};
    stalled.stall();
    const memory_holder reading{budget, 50 * page};
    const memory_holder other{budget, 5 * page};
    CHECK(stalled.is_evicted);
    CHECK_FALSE((reading.is_evicted || other.is_evicted));
}

TEST_CASE("memory budget: stalled holders have a lower limit that progress lifts", "[net]") {
    const auto budget = budget_of(100 * page, 4 * page);
    memory_holder first{budget, 6 * page};
    memory_holder second{budget, 5 * page};
    first.stall();
    const std::size_t read_size = memory_budget::progress_size - GENERATE(0U, 1U);
    first.account.on_progress(read_size);
    second.stall();
    CHECK(first.is_evicted == (read_size < memory_budget::progress_size));
    CHECK_FALSE(second.is_evicted);
}

TEST_CASE("common budgets: half frames cost their senders the connection", "[net]") {
    network_settings settings = test::on_any_port(GENERATE(0, 2));
    settings.common.requests = {100'000, 100'000};
    test::network_fixture server{settings};
    server.start();
    const test::log_capture captured;
    test::posix_client first{server.port()};
    test::posix_client second{server.port()};
    for (test::posix_client* each : {&first, &second}) {
        each->send(test::framed(bytes(200'000, 'x')).substr(0, 110'000));
    }
    CHECK(captured.await("unfinished requests of all clients take too much memory"));
    CHECK(server.core.await([](const auto& seen) { return seen.disconnects == 1; }));
    test::posix_client other{server.port()};
    CHECK(gets_its_echo(other));
}

TEST_CASE("common budgets: unread replies cost their clients the connection", "[net]") {
    network_settings settings = test::on_any_port(GENERATE(0, 2));
    settings.common.answers = {std::size_t{1} << 30U, 100'000};
    test::network_fixture server{settings};
    server.core.react = [&](const connection_pointer& from, const std::vector<bytes>&) {
        constexpr std::size_t answer_size = 20'000'000;
        server.core.deliver(from, bytes(answer_size, 'x'), delivery::next_step::read);
    };
    server.start();
    const test::log_capture captured;
    test::posix_client first{server.port(), 4'096};
    test::posix_client second{server.port(), 4'096};
    first.send(test::framed("get"));
    second.send(test::framed("get"));
    CHECK(captured.await("unread answers of all clients take too much memory"));
    CHECK(server.core.await([](const auto& seen) { return seen.disconnects == 1; }));
}

// ---- descriptors ----

TEST_CASE("descriptor budget: a new connection replaces the oldest without a request", "[net]") {
    descriptor_scene at;
    descriptor_holder& idle = at.connect();
    idle.lease.mark_used();
    idle.lease.set_busy(false);
    for (int count = 0; count < 15; ++count) {
        at.connect();
    }
    CHECK(at.evicted_count() == 0);
    CHECK(at.connect().lease);
    CHECK(at.all[1].is_evicted);
    CHECK(at.evicted_count() == 1);
}

TEST_CASE("descriptor budget: a client has time for its first request", "[net]") {
    descriptor_scene at;
    at.connect_busy(15);
    const descriptor_holder& silent = at.connect();
    CHECK_FALSE(at.connect().lease);
    at.now += descriptor_budget::first_request_time;
    CHECK(at.connect().lease);
    CHECK(silent.is_evicted);
}

TEST_CASE("descriptor budget: the newest idle connection is replaced and no busy one", "[net]") {
    descriptor_scene at;
    at.connect_busy(16);
    at.all[2].lease.set_busy(false);
    at.all[9].lease.set_busy(false);
    CHECK(at.connect().lease);
    CHECK(at.all[9].is_evicted);
    CHECK(at.evicted_count() == 1);
}

TEST_CASE("descriptor budget: one address cannot keep another one out", "[net]") {
    descriptor_scene at;
    at.connect_busy(16);
    CHECK_FALSE(at.connect().lease);
    CHECK(at.connect("127.0.0.2").lease);
    CHECK(at.evicted_count() == 1);
}

TEST_CASE("descriptor budget: accepting waits for evicted connections to close", "[net]") {
    descriptor_scene at;
    for (std::size_t count = 0; count < 16 + descriptor_budget::closing_count_max; ++count) {
        CHECK_FALSE(at.budget->must_wait());
        at.connect();
    }
    CHECK(at.budget->must_wait());
    at.all.pop_front();
    CHECK_FALSE(at.budget->must_wait());
}

TEST_CASE("descriptor budget: an eviction between two owners reaches the second", "[net]") {
    descriptor_scene at;
    descriptor_holder& first = at.connect();
    first.lease.set_owner(nullptr);
    CHECK_FALSE(at.budget->try_evict_silent(&at, at.now));
    CHECK(at.budget->try_evict_silent(&at, at.now + descriptor_budget::first_request_time));
    const descriptor_holder second{std::move(first.lease)};
    CHECK(second.is_evicted);
}

TEST_CASE("common budgets: silent connections keep no client out", "[net]") {
    network_settings settings = test::on_any_port(GENERATE(0, 2));
    settings.common.descriptor_count_max = 4;
    test::network_fixture server{settings};
    server.start();
    test::posix_client early{server.port()};
    REQUIRE(gets_its_echo(early));
    std::deque<test::posix_client> silent;
    for (int count = 0; count < 40; ++count) {
        silent.emplace_back(server.port());
    }
    test::posix_client late{server.port()};
    CHECK(gets_its_echo(late));
    CHECK(gets_its_echo(early));
    CHECK(server.core.await([](const auto& seen) { return seen.disconnects == 38; }));
}

} // namespace conclave::net
