/// Steps that earlier releases cannot follow, while a member is away.
#include "test/unit/replica/etcd_ensemble.hpp"

#include <conclave/extensions.hpp>

namespace conclave::replica {

namespace {

/// True if the leader tells the shell that all members have the extensions.
bool is_upgraded(test::replica_ensemble& all) {
    test::replica_driver& leader = all[all.elect()];
    const auto asker = leader.open();
    all.settle();
    leader.send(asker, test::request_frame(1, opcode::get_limits, bytes_view{"/"}));
    all.settle();
    const auto reply = leader.log_of(asker).take();
    get_limits_response limits;
    jute::reader in{reply.body};
    in(limits);
    REQUIRE(in.ok());
    return limits.is_upgraded;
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
    CHECK(is_upgraded(all));
}

TEST_CASE("member versions: an upgraded ensemble may lose its leader", "[replica]") {
    test::etcd_ensemble all{3, of_earlier_founder()};
    all.crash(all.leader());
    CHECK(is_upgraded(all));
}

TEST_CASE("member versions: a checkpoint keeps the version of a member", "[replica]") {
    test::etcd_ensemble all{3, of_earlier_founder()};
    restart_without_third(all);
    CHECK(is_upgraded(all));
}

TEST_CASE("member versions: a member that has left as an earlier one is awaited", "[replica]") {
    test::etcd_ensemble all{3};
    for (const std::uint32_t id : {1U, 2U}) {
        all[id].server().on_link_up(server_id{3}, all[id].now(), peer_version_min);
    }
    restart_without_third(all);
    CHECK_FALSE(is_upgraded(all));
}

} // namespace conclave::replica
