/// Server lines that are changed in the configuration files (decision 10).
#include "server/core/replica/configured_members.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "test/support/replica_ensemble.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;
using namespace conclave::test;
using std::chrono::milliseconds;

namespace {

zab::membership list_of(const std::vector<std::pair<std::uint32_t, bytes>>& hosts) {
    zab::membership made;
    for (const auto& [id, host] : hosts) {
        zab::member& added = made.members.emplace_back();
        added.id = server_id{id};
        added.address = host + ":2888:3888:participant";
    }
    return made;
}

/// An ensemble whose members come from files that all name these hosts.
const zab::membership in_force = list_of({{1, "a"}, {2, "b"}, {3, "c"}});

/// What server 1 knows if the files of these servers list `next`.
configured_members
files_with(const zab::membership& next, std::initializer_list<std::uint32_t> of) {
    configured_members files{server_id{1}, next};
    for (const std::uint32_t id : of) {
        files.learn(server_id{id}, next);
    }
    return files;
}

bytes address_of(const zab::membership& in, std::uint32_t id) {
    return in.find(server_id{id})->address;
}

/// Machine 3 is given up for machine 4, as with ZooKeeper: each file is edited, each server
/// restarted.
struct rolled_ensemble : replica_ensemble {
    explicit rolled_ensemble(core::settings configured = {})
        : replica_ensemble(3, std::move(configured)) {
        for (const std::uint32_t id : {1U, 2U, 3U}) {
            start(id);
        }
        REQUIRE(elect() != 0);
    }

    void replace_3_by_4() {
        edit_server_lines(4, {1, 2, 4});
        start(4);
        crash(3);
        for (const std::uint32_t id : {1U, 2U}) {
            crash(id);
            edit_server_lines(id, {1, 2, 4});
            start(id);
            REQUIRE(elect() != 0);
            run_for(milliseconds{1000});
        }
    }

    std::vector<std::uint32_t> members(std::uint32_t known_by) {
        std::vector<std::uint32_t> ids;
        for (const zab::member& each : (*this)[known_by].server().members_in_force().members) {
            ids.push_back(each.id.value);
        }
        return ids;
    }
};

using ids = std::vector<std::uint32_t>;

} // namespace

TEST_CASE("configured members: files that agree with the ensemble change nothing", "[members]") {
    const configured_members files = files_with(in_force, {2, 3});
    CHECK_FALSE(files.change_of(in_force));
    CHECK(files.difference_from(in_force).empty());
}

TEST_CASE("configured members: a change takes a quorum of old and of new members", "[members]") {
    const zab::membership next = list_of({{1, "a"}, {2, "b"}, {4, "d"}, {5, "e"}, {6, "f"}});
    CHECK_FALSE(files_with(next, {}).change_of(in_force));
    CHECK_FALSE(files_with(next, {2}).change_of(in_force));
    CHECK_FALSE(files_with(next, {4, 5}).change_of(in_force));
    const auto change = files_with(next, {2, 4}).change_of(in_force);
    REQUIRE(change);
    CHECK(change->members == next.members);
}

TEST_CASE("configured members: a server that has left is not asked any more", "[members]") {
    const zab::membership next = list_of({{1, "a"}, {2, "b"}, {4, "d"}});
    configured_members files = files_with(next, {2, 4});
    REQUIRE(files.change_of(in_force));
    files.forget(server_id{2});
    CHECK_FALSE(files.change_of(in_force));
}

TEST_CASE("configured members: the difference is told in the words of the file", "[members]") {
    zab::membership next = list_of({{1, "a"}, {2, "b"}, {4, "d"}});
    next.members[1].is_voter = false;
    CHECK(
        files_with(next, {}).difference_from(in_force) ==
        "makes server 2 an observer, lacks server 3, adds server 4"
    );
}

TEST_CASE("configured members: founders get the addresses that the others know", "[members]") {
    configured_members files{server_id{1}, list_of({{1, "0.0.0.0"}, {2, "b"}, {3, "c"}})};
    CHECK(address_of(files.founders(), 1) == "0.0.0.0:2888:3888:participant");
    files.learn(server_id{2}, list_of({{1, "a"}, {2, "0.0.0.0"}, {3, "c"}}));
    CHECK(address_of(files.founders(), 1) == "a:2888:3888:participant");
    CHECK(address_of(files.founders(), 2) == "b:2888:3888:participant");
}

TEST_CASE("configured members: a new address counts once every file names it", "[members]") {
    const zab::membership moved = list_of({{1, "a"}, {2, "b"}, {3, "z"}});
    CHECK_FALSE(files_with(moved, {2}).change_of(in_force));
    configured_members files = files_with(moved, {2, 3});
    REQUIRE(files.change_of(in_force));
    CHECK(address_of(*files.change_of(in_force), 3) == "z:2888:3888:participant");
    files.learn(server_id{2}, in_force);
    CHECK_FALSE(files.change_of(in_force));
}

TEST_CASE("configured members: lines changed in all files replace a server", "[replica][members]") {
    rolled_ensemble servers;
    servers.replace_3_by_4();
    CHECK(servers.members(1) == ids{1, 2, 4});
    SECTION("and the ensemble survives the loss of another one") {
        servers.crash(1);
        REQUIRE(servers.elect() != 0);
    }
    SECTION("and can be changed in the files again") {
        for (const std::uint32_t id : {3U, 1U, 2U}) {
            servers.crash(id);
            servers.edit_server_lines(id, {1, 2, 3});
            servers.start(id);
            REQUIRE(servers.elect() != 0);
            servers.run_for(milliseconds{1000});
        }
        CHECK(servers.members(1) == ids{1, 2, 3});
    }
}

TEST_CASE(
    "configured members: with reconfigEnabled the files change nothing", "[replica][members]"
) {
    core::settings configured;
    configured.reconfig_enabled = true;
    rolled_ensemble servers{configured};
    servers.replace_3_by_4();
    CHECK(servers.members(1) == ids{1, 2, 3});
}

TEST_CASE("configured members: old files do not undo a reconfig", "[replica][members]") {
    core::settings configured;
    configured.reconfig_enabled = true;
    configured.preparation.access.skip_acl = true;
    rolled_ensemble servers{configured};
    const bytes joining = "server.4=" + replica_ensemble::address_of(4, false);
    const std::optional<bytes_view> none;
    servers.ask(
        servers.leader(),
        request_frame(
            1, opcode::reconfig, std::optional<bytes_view>{joining}, none, none, std::int64_t{-1}
        )
    );
    REQUIRE(servers.members(1) == ids{1, 2, 3, 4});
    servers.configure({});
    for (const std::uint32_t id : {1U, 2U, 3U}) {
        servers.crash(id);
        servers.start(id);
        REQUIRE(servers.elect() != 0);
        servers.run_for(milliseconds{1000});
    }
    CHECK(servers.members(1) == ids{1, 2, 3, 4});
}
