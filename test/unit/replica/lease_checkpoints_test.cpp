/// Long leases in an ensemble whose leader changes more often than they would expire.
#include "test/unit/replica/etcd_ensemble.hpp"

namespace conclave::replica::lease_checkpoints_test {

namespace {

using namespace std::chrono_literals;

constexpr std::int64_t lease = 7;

struct leased_ensemble : test::etcd_ensemble {
    leased_ensemble() : etcd_ensemble(3) { grant_lease(lease, 200); }

    void replace_leader() {
        const std::uint32_t old = leader();
        crash(old);
        at = elect();
        start(old);
    }

    std::int64_t time_to_live() {
        const kv::lease_time_to_live_request asked{lease};
        return must<kv::lease_time_to_live_response>(kv::method::lease_time_to_live, asked)->ttl;
    }
};

} // namespace

TEST_CASE("lease checkpoints: an idle lease expires despite elections", "[replica][lease]") {
    leased_ensemble all;
    for (std::int64_t passed = 60; passed < 200; passed += 60) {
        all.run_for(65s);
        all.replace_leader();
        CHECK(all.time_to_live() >= 200 - passed - passed / 12);
        CHECK(all.time_to_live() <= std::max<std::int64_t>(200 - passed / 2, 30));
    }
    all.run_for(110s);
    CHECK(all.time_to_live() == -1);
}

TEST_CASE("lease checkpoints: a late renewal counts under the next leader", "[replica][lease]") {
    leased_ensemble all;
    all.run_for(150s);
    all.at = all.follower();
    all.grant_lease(8, 10);
    const kv::call_id stream = all.begin(kv::method::lease_keep_alive, kv::empty_request{});
    all.member().send(stream, kv::lease_request{lease});
    all.member().send(stream, kv::lease_request{8});
    all.run_for(200ms);
    test::call_log& renewals = all.await(stream);
    CHECK(renewals.take<kv::lease_keep_alive_response>()->ttl == 200);
    CHECK(renewals.take<kv::lease_keep_alive_response>()->ttl == 10);
    all.replace_leader();
    CHECK(all.time_to_live() >= 199);
}

} // namespace conclave::replica::lease_checkpoints_test
