#include "server/core/etcd/service/leases/lease_registry.hpp"

#include <catch2/catch.hpp>

namespace conclave::replica {

namespace {

using namespace std::chrono_literals;

constexpr kv::lease_id lease{7};
constexpr server_id follower{2};
const expiry_delay never_postponed{1min};

etcd::lease_questions_message renewal(std::uint64_t number, kv::lease_id of = lease) {
    return {epoch{1}, {{number, of.value, true}}};
}

/// Asks and confirms the barrier at once.
std::vector<etcd::lease_registry::addressed_answers>
ask(etcd::lease_registry& of, const etcd::lease_questions_message& what, time_point now) {
    of.receive(follower, what, now);
    of.assign_barrier(what.questions.front().number);
    return of.answer(what.questions.front().number, now);
}

} // namespace

TEST_CASE("lease_registry: a lease expires after its time to live", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);
    CHECK(leases.expired(never_postponed, 10s - 1ms).empty());
    CHECK(leases.expired(never_postponed, 10s + 1ms) == std::vector{lease});
}

TEST_CASE("lease_registry: a renewal gives the full time from its arrival", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);

    const auto answers = ask(leases, renewal(1), 9s);

    REQUIRE(answers.size() == 1);
    CHECK(answers.front().first == follower);
    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{1, 10, 10}});
    CHECK(leases.expired(never_postponed, 19s - 1ms).empty());
}

TEST_CASE("lease_registry: a question does not renew", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);

    const auto answers = ask(leases, {epoch{1}, {{1, lease.value, false}}}, 4s);

    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{1, 10, 6}});
    CHECK(leases.expired(never_postponed, 10s + 1ms) == std::vector{lease});
}

TEST_CASE("lease_registry: an unknown lease has no time to live", "[replica][lease]") {
    etcd::lease_registry leases;
    CHECK(ask(leases, renewal(1), 0s).front().second == std::vector<etcd::lease_answer>{{1, 0, 0}});
}

TEST_CASE("lease_registry: nothing is answered before the barrier", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);
    leases.receive(follower, renewal(1), 1s);
    CHECK(leases.wants_barrier());
    leases.assign_barrier(5);
    CHECK_FALSE(leases.wants_barrier());
    CHECK(leases.answer(4, 1s).empty());
    CHECK(leases.answer(5, 1s).size() == 1);
}

TEST_CASE("lease_registry: a renewal waits while the lease is being revoked", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);
    leases.mark_closing(lease);

    CHECK(ask(leases, renewal(1), 1s).empty());

    const auto answers = leases.close(lease);
    REQUIRE(answers.size() == 1);
    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{1, 0, 0}});
}

TEST_CASE(
    "lease_registry: under a new leader all leases live for their full time", "[replica][lease]"
) {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);
    leases.mark_closing(lease);

    leases.restart(epoch{2}, 9s);

    CHECK(leases.expired(never_postponed, 19s - 1ms).empty());
    CHECK(leases.expired(never_postponed, 19s + 1ms) == std::vector{lease});
}

TEST_CASE(
    "lease_registry: questions that came before the leader served are answered", "[replica][lease]"
) {
    etcd::lease_registry leases;
    leases.open({lease, 10}, 0s);
    leases.receive(follower, renewal(1), 1s);
    leases.receive(follower, {epoch{2}, {{2, lease.value, true}}}, 2s);

    leases.restart(epoch{2}, 3s);
    leases.assign_barrier(1);

    const auto answers = leases.answer(1, 3s);
    REQUIRE(answers.size() == 1);
    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{2, 10, 10}});
}

TEST_CASE("lease_registry: a time to live of centuries does no harm", "[replica][lease]") {
    etcd::lease_registry leases;
    leases.open({lease, 9'000'000'000}, std::chrono::hours{100'000});
    CHECK(leases.expired(never_postponed, std::chrono::hours{200'000}).empty());
}

} // namespace conclave::replica
