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

constexpr auto always = [](kv::lease_id) {
    return true;
};
constexpr auto never = [](kv::lease_id) {
    return false;
};

etcd::lease_registry in_first_epoch() {
    etcd::lease_registry leases{30s};
    leases.restart(epoch{1}, {}, 0s);
    return leases;
}

/// The lease has 100 s, of which the log says that 60 remain.
etcd::lease_registry with_checkpoint() {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 100}, 0s);
    const etcd::lease_checkpoint_request due = leases.take_checkpoints(always, 40s);
    REQUIRE(due.checkpoints.size() == 1);
    CHECK(due.checkpoints.front().remaining_ttl == 60);
    leases.on_checkpoints(due, epoch{1});
    return leases;
}

void check_expiry_at(const etcd::lease_registry& leases, time_point deadline) {
    CHECK(leases.expired(never_postponed, deadline - 1ms).empty());
    CHECK(leases.expired(never_postponed, deadline + 1ms) == std::vector{lease});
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
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);
    CHECK(leases.expired(never_postponed, 10s - 1ms).empty());
    CHECK(leases.expired(never_postponed, 10s + 1ms) == std::vector{lease});
}

TEST_CASE("lease_registry: a late answer gives the full time again", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);
    leases.receive(follower, renewal(1), 3s);
    leases.assign_barrier(1);

    const auto answers =
        GENERATE(true, false) ? leases.answer(1, 9s) : leases.answer_renewals(1, 9s, never, false);

    CHECK(answers.size() == 1);
    check_expiry_at(leases, 19s);
}

TEST_CASE("lease_registry: a renewal gives the full time from its arrival", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);

    const auto answers = ask(leases, renewal(1), 9s);

    REQUIRE(answers.size() == 1);
    CHECK(answers.front().first == follower);
    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{1, 10, 10}});
    CHECK(leases.expired(never_postponed, 19s - 1ms).empty());
}

TEST_CASE("lease_registry: a question waits for one withdrawal at most", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    REQUIRE(ask(leases, renewal(1), 41s).empty());
    REQUIRE(ask(leases, {epoch{1}, {{2, lease.value, false}}}, 41s).empty());
    leases.on_checkpoints(leases.take_checkpoints(always, 41s), epoch{1});
    leases.assign_barrier(3);
    REQUIRE(leases.answer_renewals(3, 42s, never, true).size() == 1);

    CHECK(leases.take_checkpoints(always, 80s).checkpoints.empty());
    CHECK(leases.answer(3, 81s).size() == 1);
    CHECK(leases.take_checkpoints(always, 120s).checkpoints.size() == 1);
}

TEST_CASE("lease_registry: a slow renewal meets no checkpoint", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 100}, 0s);
    leases.receive(follower, renewal(1), 1s);
    if (GENERATE(true, false)) {
        leases.assign_barrier(1);
    }
    CHECK(leases.take_checkpoints(always, 40s).checkpoints.empty());
}

TEST_CASE("lease_registry: a question does not renew", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);

    const auto answers = ask(leases, {epoch{1}, {{1, lease.value, false}}}, 4s);

    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{1, 10, 6}});
    CHECK(leases.expired(never_postponed, 10s + 1ms) == std::vector{lease});
}

TEST_CASE("lease_registry: an unknown lease has no time to live", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    CHECK(ask(leases, renewal(1), 0s).front().second == std::vector<etcd::lease_answer>{{1, 0, 0}});
}

TEST_CASE("lease_registry: nothing is answered before the barrier", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);
    leases.receive(follower, renewal(1), 1s);
    CHECK(leases.wants_barrier(1s));
    leases.assign_barrier(5);
    CHECK_FALSE(leases.wants_barrier(1s));
    CHECK(leases.answer(4, 1s).empty());
    CHECK(leases.answer(5, 1s).size() == 1);
}

TEST_CASE("lease_registry: a renewal waits while the lease is being revoked", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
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
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);
    leases.mark_closing(lease);

    leases.restart(epoch{2}, epoch{1}, 9s);

    CHECK(leases.expired(never_postponed, 19s - 1ms).empty());
    CHECK(leases.expired(never_postponed, 19s + 1ms) == std::vector{lease});
}

TEST_CASE(
    "lease_registry: questions that came before the leader served are answered", "[replica][lease]"
) {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 10}, 0s);
    leases.receive(follower, renewal(1), 1s);
    leases.receive(follower, {epoch{2}, {{2, lease.value, true}}}, 2s);

    leases.restart(epoch{2}, epoch{1}, 3s);
    leases.assign_barrier(1);

    const auto answers = leases.answer(1, 3s);
    REQUIRE(answers.size() == 1);
    CHECK(answers.front().second == std::vector<etcd::lease_answer>{{2, 10, 10}});
}

TEST_CASE("lease_registry: only the very next epoch uses a checkpoint", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    leases.restart(epoch{3}, epoch{1}, 1000s);
    check_expiry_at(leases, 1060s);
    leases.restart(epoch{4}, epoch{3}, 2000s);
    check_expiry_at(leases, 2100s);
}

TEST_CASE("lease_registry: a new leader logs the checkpoints again at once", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    leases.restart(epoch{2}, epoch{1}, 45s);
    leases.on_checkpoints(leases.take_checkpoints(always, 45s), epoch{2});
    leases.restart(epoch{3}, epoch{2}, 50s);
    check_expiry_at(leases, 110s);
}

TEST_CASE("lease_registry: a new leader leaves at least one interval", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    leases.on_checkpoints(leases.take_checkpoints(always, 99s), epoch{1});
    leases.restart(epoch{2}, epoch{1}, 200s);
    check_expiry_at(leases, 230s);
}

TEST_CASE("lease_registry: a lease that was renewed lately has no checkpoint", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 100}, 0s);
    CHECK(ask(leases, renewal(1), 11s).size() == 1);
    CHECK(leases.take_checkpoints(always, 40s).checkpoints.empty());
}

TEST_CASE("lease_registry: a renewal waits until its checkpoint is withdrawn", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    leases.receive(follower, renewal(1), 41s);
    CHECK_FALSE(leases.wants_barrier(41'499ms));
    CHECK(leases.wants_barrier(41'500ms));
    leases.assign_barrier(1);
    CHECK(leases.answer_renewals(1, 41s, never, true).empty());
    CHECK(leases.answer(1, 41s).empty());
    CHECK(leases.next_deadline(never_postponed) == time_point{41s});

    leases.on_checkpoints(leases.take_checkpoints(never, 41s), epoch{1});
    leases.assign_barrier(2);
    CHECK(leases.answer(2, 41s).size() == 1);
    leases.restart(epoch{2}, epoch{1}, 50s);
    check_expiry_at(leases, 150s);
}

TEST_CASE("lease_registry: a renewal before the leader serves counts in full", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    leases.receive(follower, {epoch{2}, {{1, lease.value, true}}}, 49s);
    CHECK_FALSE(leases.wants_barrier(49s));
    leases.restart(epoch{2}, epoch{1}, 50s);
    check_expiry_at(leases, 150s);
}

TEST_CASE(
    "lease_registry: a checkpoint that is not wanted any more is withdrawn", "[replica][lease]"
) {
    etcd::lease_registry leases = with_checkpoint();
    CHECK(leases.take_checkpoints(never, 71s).checkpoints.empty());
    leases.on_checkpoints(leases.take_checkpoints(never, 71s), epoch{1});
    CHECK(ask(leases, renewal(1), 72s).size() == 1);
    leases.restart(epoch{2}, epoch{1}, 80s);
    check_expiry_at(leases, 180s);
}

TEST_CASE("lease_registry: a lease with a reused id has no checkpoint", "[replica][lease]") {
    etcd::lease_registry leases = with_checkpoint();
    CHECK(leases.close(lease).empty());
    leases.open({lease, 100}, 41s);
    leases.restart(epoch{2}, epoch{1}, 50s);
    check_expiry_at(leases, 150s);
}

TEST_CASE("lease_registry: many checkpoints are spread over several entries", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    for (std::int64_t id = 1; id <= 2500; ++id) {
        leases.open({kv::lease_id{id}, 100}, 0s);
    }
    std::vector<std::size_t> counts;
    for (const time_point now : {40'000ms, 40'050ms, 40'100ms, 40'200ms, 70'200ms, 72'700ms}) {
        counts.push_back(leases.take_checkpoints(always, now).checkpoints.size());
    }
    CHECK(counts == std::vector<std::size_t>{1000, 0, 1000, 500, 0, 1000});
}

TEST_CASE("lease_registry: a time to live of centuries does no harm", "[replica][lease]") {
    etcd::lease_registry leases = in_first_epoch();
    leases.open({lease, 9'000'000'000}, std::chrono::hours{100'000});
    CHECK(leases.expired(never_postponed, std::chrono::hours{200'000}).empty());
}

} // namespace conclave::replica
