/// Steps that earlier releases cannot follow, while a member is away.
#include "test/unit/replica/etcd_ensemble.hpp"

namespace conclave::replica {

namespace {

/// The end of a put and of a new role at the leader, which must be the same.
kv::error end_of_first_writes(test::replica_ensemble& all) {
    test::replica_driver& leader = all[all.elect()];
    const kv::call_id put = leader.begin(kv::method::put, kv::put_request{"a"});
    const kv::call_id role = leader.begin(kv::method::role_add, kv::name_request{{"a"}});
    all.settle();
    CHECK(leader.log_of(put).end == leader.log_of(role).end);
    return leader.log_of(put).end.value();
}

core::settings of_earlier_founder() {
    core::settings made;
    made.tells_version = false;
    return made;
}

/// Only their checkpoints tell servers 1 and 2 about server 3 afterwards.
void restart_without_third(test::replica_ensemble& all) {
    all.crash(3);
    for (const std::uint32_t id : {1U, 2U}) {
        all.checkpoint(id);
    }
    all.crash(1);
    all.crash(2);
    all.start(1);
    all.start(2);
}

} // namespace

TEST_CASE("member versions: a new ensemble needs no word of its third member", "[replica]") {
    test::replica_ensemble all{3};
    all.start(1);
    all.start(2);
    all.elect();
    if (GENERATE(false, true)) {
        restart_without_third(all);
    }
    CHECK(end_of_first_writes(all) == kv::error::none);
}

TEST_CASE("member versions: an upgraded ensemble may lose its leader", "[replica]") {
    test::etcd_ensemble all{3, of_earlier_founder()};
    all.crash(all.leader());
    CHECK(end_of_first_writes(all) == kv::error::none);
}

TEST_CASE("member versions: a checkpoint keeps the version of a member", "[replica]") {
    test::etcd_ensemble all{3, of_earlier_founder()};
    restart_without_third(all);
    CHECK(end_of_first_writes(all) == kv::error::none);
}

TEST_CASE("member versions: a member that has left as an earlier one is awaited", "[replica]") {
    test::etcd_ensemble all{3};
    for (const std::uint32_t id : {1U, 2U}) {
        all[id].server().on_link_up(server_id{3}, all[id].now(), peer_version_min);
    }
    restart_without_third(all);
    CHECK(end_of_first_writes(all) == kv::error::not_capable);
}

TEST_CASE("member versions: none is awaited where no earlier one can be", "[replica]") {
    core::settings configured = of_earlier_founder();
    configured.keys.has_no_earlier_members = true;
    test::replica_ensemble all{3, configured};
    all.start(1);
    all.start(2);
    CHECK(end_of_first_writes(all) == kv::error::none);
}

} // namespace conclave::replica
