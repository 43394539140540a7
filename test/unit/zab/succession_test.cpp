/// A leader is succeeded while the members change, and servers that took no part in the election
/// learn its result without waiting for a timeout (zab 2.4.7, 5.3, 5.4).
#include "test/unit/zab/ensemble.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::test;
using namespace conclave::zab;

TEST_CASE("2.4.7: an observer follows a new leader at once", "[zab][election]") {
    ensemble servers{members_of({voter(1), voter(2), voter(3), observer(4)})};
    servers.begin();
    const epoch before = servers[4].current_epoch();

    SECTION("after a crash of the leader") {
        servers.crash(1);
        REQUIRE(servers.elect() == "");
    }
    SECTION("after a transfer") {
        servers.transfer(1, 3);
    }
    SECTION("after a new epoch in place") {
        servers.forge(2, 1, reject_message{epoch{before.value + 1}});
    }
    servers.stabilize();
    CHECK(servers[4].current_epoch() > before);
    CHECK(servers[4].current_role() == role::following);
}

TEST_CASE("2.4.7: a removed leader follows its successor at once", "[zab][election]") {
    ensemble servers{voters(4)};
    servers.begin();
    servers.change_members(members_of({voter(2), voter(3), voter(4)}));
    REQUIRE(servers.leader() > 1);
    CHECK(servers[1].current_role() == role::following);
}

TEST_CASE("2.4.7: a status deposes no leader", "[zab][election]") {
    ensemble servers{members_of({voter(1), voter(2), voter(3), observer(4)})};
    servers.begin();
    status_message claim;
    claim.in = role::leading;
    claim.epoch_led = servers[1].current_epoch();

    SECTION("if it comes late") {
        claim.leader = server_id{3};
        --claim.epoch_led.value;
    }
    SECTION("if its sender may not lead") {
        claim.leader = server_id{4};
        ++claim.epoch_led.value;
    }
    servers.forge(claim.leader.value, 1, claim);
    servers.forge(claim.leader.value, 2, claim);
    CHECK(servers[1].current_role() == role::leading);
    CHECK(servers[2].current_role() == role::following);
}

TEST_CASE("5.3: a removed leader whose successor fails does not campaign", "[zab][election]") {
    ensemble servers{voters(4)};
    servers.begin();
    const epoch led = servers[1].current_epoch();
    servers.impair(2); // neither takes the transfer
    servers.impair(3);
    servers.hold_disk(4);
    servers.change_members(members_of({voter(2), voter(3), voter(4)}));
    servers.disconnect(1, 2);
    servers.disconnect(1, 3);
    servers.advance(1, milliseconds{1}); // now it waits for server 4
    REQUIRE(servers[1].current_role() == role::leading);

    servers.forge(4, 1, reject_message{epoch{led.value + 1}});
    CHECK(servers[1].current_role() == role::looking);
    CHECK(servers[1].promised().to == led);
}

TEST_CASE("5.4: a new voter that is linked has its vote before it follows", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.add(4, voters(4));
    servers.start(4);
    REQUIRE(servers.deliver_next<status_message>(4, 1));
    REQUIRE(servers[4].current_role() == role::looking);
    const auto named_disk = [&] {
        return servers[1].with_storages(voters(4)).find(server_id{4})->storage;
    };
    CHECK(named_disk() == servers.drive(4).storage);

    servers.crash(4); // it may return with another disk
    CHECK(named_disk() == storage_id{});
}

TEST_CASE("5.4: a link that comes up again tells the leader its disk", "[zab][election]") {
    ensemble servers{voters(3)};
    servers.begin();
    servers.add(4, voters(4));
    servers.start(4);
    REQUIRE(servers.agree() == "");
    servers.disconnect(3, 4);
    servers.connect(3, 4);
    servers.stabilize();

    servers.pause(4);
    servers.transfer(1, 3);
    servers.stabilize();
    REQUIRE(servers.leader() == 3);
    const membership named = servers[3].with_storages(voters(4));
    CHECK(named.find(server_id{4})->storage == servers.drive(4).storage);
}

TEST_CASE("5.4: a new voter that is still empty helps to elect a successor", "[zab][election]") {
    const bool may_found = GENERATE(true, false);
    const bool is_activated = GENERATE(true, false);
    CAPTURE(may_found, is_activated);
    ensemble_options options;
    if (!may_found) {
        options.joiners = {4};
    }
    ensemble servers{members_of({voter(1), voter(2), voter(3), observer(4)}), options};
    for (const std::uint32_t each : {1U, 2U, 3U}) {
        servers.start(each);
    }
    REQUIRE(servers.agree() == "");
    servers.write("one");
    servers.start(4);
    servers.hold(1, 4);
    if (!is_activated) {
        servers.hold(2, 1);
    }
    servers.change_members(voters(4));
    REQUIRE(servers[2].members().is_joint == !is_activated);
    REQUIRE(servers.log(4).empty());

    servers.crash(1);
    CHECK(servers.agree() == "");
    CHECK(servers.applied(4) == std::vector<bytes>{"one"});
}

TEST_CASE("5.3: a removed leader steps down if its transfer is not taken", "[zab][election]") {
    ensemble servers{voters(4)};
    servers.begin();
    servers.impair(2);
    servers.change_members(members_of({voter(2), voter(3), voter(4)}));
    REQUIRE(servers.leader() == 1);
    CHECK(servers.run_until([&] { return servers.leader() > 2; }, milliseconds{2000}));
}
