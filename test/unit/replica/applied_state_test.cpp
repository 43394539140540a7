/// Entries of the history become state, on every server alike.
#include "server/core/applied_state.hpp"
#include "server/core/replica/membership_text.hpp"
#include "server/core/zab/history.hpp"
#include "server/core/zookeeper/sessions/zookeeper_session.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"
#include "test/support/memory_tables.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::replica;

namespace {

struct ignored_events final : tree::change_listener {
    void on_event(event_type, bytes_view, bytes_view) override {}
};

/// A history that grows by what tests append, and the state that it has produced.
struct replayed_history {
    test::memory_tables tables;
    rows::write_buffer rows{tables};
    core::applied_state state{rows, 1};
    ignored_events listener;

    result<zookeeper::write_result, zookeeper::misfit>
    append(zab::entry_kind kind, zxid at, bytes body) {
        zab::entry next;
        next.at = at;
        next.previous = state.last_applied().at;
        next.kind = kind;
        next.time_ms = 1'700'000'000'000;
        next.body = std::move(body);
        next.chain = zab::chain_after(state.last_applied().chain, next);
        return state.apply(next, listener);
    }

    result<zookeeper::write_result, zookeeper::misfit>
    append(std::uint32_t counter, entries::action what) {
        const zxid at{epoch{1}, counter};
        return append(
            zab::entry_kind::application,
            at,
            encode(entries::transaction{session_id{7}, std::move(what)})
        );
    }

    /// The first entry of an ensemble of two servers.
    void found() {
        zab::membership members;
        for (const std::uint32_t id : {1, 2}) {
            zab::member& added = members.members.emplace_back();
            added.id = server_id{id};
            added.address = "host:2888:3888:participant";
        }
        const bytes begin = encode(epoch_start{{'k'}, 1, server_id{1}});
        REQUIRE(append(
            zab::entry_kind::epoch_start,
            zxid{epoch{1}, 0},
            encode(zab::epoch_start{true, members, begin})
        ));
    }
};

entries::tree_changes creation_of(bytes path) {
    tree::create_node what;
    what.path = std::move(path);
    return {{std::move(what)}};
}

} // namespace

TEST_CASE("applied state: the first epoch brings members and secret", "[replica][state]") {
    replayed_history history;
    CHECK_FALSE(history.state.password_key());
    history.found();
    CHECK(history.state.password_key()->front() == 'k');
    CHECK(history.state.members().stable.members.size() == 2);
    CHECK(
        history.state.nodes().find(tree::config_path)->data ==
        config_text(history.state.members().stable)
    );
}

TEST_CASE("applied state: the log decides which sessions have ZooKeeper's password", "[replica]") {
    replayed_history history;
    history.found();
    REQUIRE(history.append(1, entries::open_session{session_id{7}, 4000, true}));
    REQUIRE(history.append(2, entries::open_session{session_id{8}, 4000, false}));
    CHECK(
        history.state.znodes().imported_password(session_id{7}) ==
        zookeeper::zookeeper_session_password(7)
    );
    CHECK(history.state.znodes().imported_password(session_id{8}).empty());
}

TEST_CASE("applied state: sessions open and close with their ephemerals", "[replica][state]") {
    replayed_history history;
    history.found();
    REQUIRE(history.append(1, entries::open_session{session_id{7}, 4000}));
    std::vector<std::int32_t> timeouts;
    history.state.znodes().for_each_session([&](session_id, std::int32_t timeout_ms) {
        timeouts.push_back(timeout_ms);
    });
    CHECK(timeouts == std::vector{4000});
    entries::tree_changes ephemeral = creation_of("/owned");
    std::get<tree::create_node>(ephemeral.changes.front()).owner = 7;
    REQUIRE(history.append(2, ephemeral));
    REQUIRE(history.append(3, entries::close_session{session_id{7}, {"/owned"}}));
    CHECK_FALSE(history.state.nodes().find("/owned"));
    history.state.znodes().for_each_session([](session_id, std::int32_t) {
        FAIL("a session is left");
    });
}

TEST_CASE(
    "applied state: a change that does not fit is refused with its reason", "[replica][state]"
) {
    replayed_history history;
    history.found();
    const auto refused = history.append(1, creation_of("/no/parent"));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().refused_with == errc::no_node);
    CHECK(history.state.last_applied().at == zxid{epoch{1}, 1}); // the history continues
    const auto damaged =
        history.append(zab::entry_kind::application, zxid{epoch{1}, 2}, "no transaction");
    REQUIRE_FALSE(damaged);
    CHECK(damaged.error().refused_with == errc::ok);
    CHECK_THAT(damaged.error().reason, Catch::Contains("cannot be decoded"));
}

TEST_CASE("applied state: a checkpoint holds all of it", "[replica][state]") {
    replayed_history history;
    history.found();
    REQUIRE(history.append(1, creation_of("/a")));
    history.tables.commit(*history.state.freeze());
    history.tables.reopen();
    rows::write_buffer rows{history.tables};
    const core::applied_state reopened{rows};
    CHECK(reopened.reached() == history.state.reached());
    CHECK(reopened.password_key() == history.state.password_key());
    CHECK(reopened.digest() == history.state.digest());
    CHECK(reopened.nodes().find("/a"));
}
