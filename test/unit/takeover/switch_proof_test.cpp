#include "server/tools/from_zookeeper/takeover/old_members.hpp"
#include "server/tools/from_zookeeper/takeover/switch_proof.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

namespace conclave::takeover {

namespace {

instant at_ms(int count) {
    return instant{std::chrono::milliseconds{count}};
}

server_list ensemble_of(int count, std::string text = {}) {
    for (int id = 1; id <= count; ++id) {
        text += fmt::format("server.{0}=zk{0}:2888:3888\n", id);
    }
    return *parse_members(text, {});
}

/// Server 1 leads.
struct watched_ensemble : switch_proof {
    explicit watched_ensemble(const server_list& list = ensemble_of(3)) {
        on_members(list, at_ms(0));
        on_linked(server_id{1}, at_ms(0));
        for (const auto& [id, server] : list.servers) {
            on_member_state(id, member_state::running, at_ms(0));
        }
    }

    void see(std::uint32_t id, member_state state, int ms = 100) {
        on_member_state(server_id{id}, state, at_ms(ms));
    }

    void stop_followers() {
        see(2, member_state::stopped);
        see(3, member_state::stopped);
    }
};

} // namespace

TEST_CASE("proof: it takes an echo that was requested a quiet time after the quorum ended") {
    watched_ensemble old;
    old.see(2, member_state::stopped, 10);
    old.on_echo(at_ms(90));
    CHECK_FALSE(old.holds());
    old.see(3, member_state::stopped, 100);
    old.on_echo(at_ms(119));
    CHECK_FALSE(old.holds());
    old.on_echo(at_ms(120));
    CHECK(old.holds());
}

TEST_CASE("proof: later events keep it or end it") {
    watched_ensemble old;
    old.stop_followers();
    old.on_echo(at_ms(200));

    SECTION("the end of the leader keeps it") {
        old.on_unlinked(true);
        old.on_unlinked(false); // a failed attempt to find the next one
        CHECK(old.holds());
    }
    SECTION("a stopped server whose address vanishes keeps it") {
        old.see(2, member_state::unreachable);
        CHECK(old.holds());
    }
    SECTION("a late transaction needs another echo") {
        old.on_transaction(at_ms(300));
        CHECK_FALSE(old.holds());
        old.on_echo(at_ms(320));
        CHECK(old.holds());
    }
    SECTION("a link that times out ends it") {
        old.on_unlinked(false);
        CHECK_FALSE(old.holds());
    }
    SECTION("a quorum that runs again for a moment ends it") {
        old.on_unlinked(true);
        old.see(2, member_state::running, 300);
        old.see(2, member_state::stopped, 900);
        CHECK_FALSE(old.holds());
    }
    SECTION("a leader that does not step down ends it") {
        for (int second = 1; second <= 7; ++second) {
            old.on_ping(at_ms(1000 * second));
        }
        CHECK_FALSE(old.holds());
    }
}

TEST_CASE("proof: a server that does not answer may be running") {
    watched_ensemble old;
    old.see(2, member_state::stopped);
    old.see(3, member_state::unreachable);
    old.on_echo(at_ms(200));
    CHECK_FALSE(old.holds());
}

TEST_CASE("proof: a firewall that rejects connections does not look like a stopped ensemble") {
    watched_ensemble old;
    old.stop_followers();
    old.on_linked(server_id{1}, at_ms(150));
    old.on_echo(at_ms(200));
    CHECK(old.is_view_wrong());
    CHECK_FALSE(old.holds());
}

TEST_CASE("proof: voters count as unreachable only after a probe of each") {
    switch_proof proof;
    proof.on_members(ensemble_of(2, "server.3=zk3:2888:3888:observer\n"), at_ms(0));
    proof.on_member_state(server_id{1}, member_state::running, at_ms(0));
    CHECK_FALSE(proof.are_all_voters_probed());
    proof.on_member_state(server_id{2}, member_state::unreachable, at_ms(10));
    CHECK(proof.are_all_voters_probed());
}

TEST_CASE("proof: the leader is stopped right after the follower that ends the quorum") {
    watched_ensemble old{ensemble_of(5, "server.6=zk6:2888:3888:observer\n")};
    std::string order;
    while (const auto next = old.next_to_stop()) {
        order += to_string(*next) + (old.is_needed_for_quorum(*next) ? "!" : " ");
        old.see(next->value, member_state::stopped);
    }
    CHECK(order == "6 2 3 4!1!5!");
}

TEST_CASE("members: groups and weights decide about a quorum") {
    const server_list members =
        ensemble_of(6, "group.1=1:2:3\ngroup.2=4:5\ngroup.3=6\nweight.1=3\nweight.6=0\n");
    const auto is_quorum_of = [&](std::string_view ids) {
        return is_quorum(members, [&](server_id id) {
            return ids.find(to_string(id)) != std::string_view::npos;
        });
    };
    CHECK(is_quorum_of("145"));
    CHECK_FALSE(is_quorum_of("23456"));
    CHECK_FALSE(is_quorum_of("12346"));
    CHECK(*parse_members(members_text(members), {}) == members);
}

TEST_CASE("members: a server that calls itself 0.0.0.0 is where its text came from") {
    const auto members = parse_members("server.1=0.0.0.0:2888:3888:participant\nversion=0", "zk1");
    CHECK(election_addresses(*members) == std::vector<endpoint>{{"zk1", 3888}});
}

} // namespace conclave::takeover
