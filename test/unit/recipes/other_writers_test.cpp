/// Recipes whose nodes are changed by operators and by other libraries.
#include "test/unit/recipes/fixture.hpp"

#include <conclave/path.hpp>
#include <conclave/recipes.hpp>
#include <conclave/recipes/blocking.hpp>

#include <boost/asio/this_coro.hpp>
#include <catch2/catch.hpp>

#include <sys/wait.h>
#include <unistd.h>

namespace conclave::recipes::test::other_writers {

using boost::system::error_code;

/// The result of an acquisition that runs beside the test.
struct pending {
    std::shared_ptr<std::optional<ownership>> held = std::make_shared<std::optional<ownership>>();

    [[nodiscard]] auto handler() const {
        return [place = held](error_code, ownership acquired) {
            place->emplace(std::move(acquired));
        };
    }

    [[nodiscard]] bool is_held() const { return *held && (*held)->is_held(); }
};

/// Deletes a node with its children in one transaction, as `conclave deleteall` does.
asio::awaitable<void> delete_all(client::session zk, std::string path) {
    client::transaction removal;
    for (const std::string& name : co_await children(zk, path)) {
        removal.remove(conclave::path::join(path, name));
    }
    removal.remove(path);
    co_await zk.async_commit(removal, throwing);
}

/// Gives the recipes of this session more round trips than any reaction needs.
asio::awaitable<void> let_them_react(client::session zk) {
    for (int round = 0; round < 20; ++round) {
        co_await zk.async_sync("/", throwing);
    }
}

asio::awaitable<void> waiter_enters_a_deleted_queue_again() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    const lock door{zk, "/door"};
    const ownership first = co_await door.async_acquire(throwing);
    const pending second;
    door.async_acquire(second.handler());
    co_await await_children(zk, "/door", 2);
    co_await delete_all(zk, "/door");
    co_await await_condition([&] { return second.is_held() && !first.is_held(); });
    CHECK((co_await children(zk, "/door")).size() == 1);
}

asio::awaitable<void> writer_waits_for_a_downgraded_reader() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    co_await zk.async_create("/rw", "", throwing);
    co_await zk.async_create("/rw/_c_a-__WRIT__", "", create_mode::ephemeral_sequential, throwing);
    const pending writer;
    read_write_lock{zk, "/rw"}.async_acquire_write(writer.handler());
    co_await let_them_react(zk);
    co_await zk.async_create("/rw/_c_b-__READ__0000000000", "", throwing);
    co_await zk.async_remove("/rw/_c_a-__WRIT__0000000000", throwing);
    co_await let_them_react(zk);
    CHECK_FALSE(writer.is_held());
    co_await zk.async_remove("/rw/_c_b-__READ__0000000000", throwing);
    co_await await_condition([&] { return writer.is_held(); });
}

asio::awaitable<void> semaphore_keeps_its_count() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    const semaphore slots{zk, "/slots", 1};
    ownership first = co_await slots.async_acquire(throwing);
    const pending second;
    const pending third;
    slots.async_acquire(second.handler());
    co_await let_them_react(zk);
    co_await delete_all(zk, "/slots/locks");
    slots.async_acquire(third.handler());
    co_await let_them_react(zk);
    co_await first.async_release(throwing);
    co_await await_condition([&] { return second.is_held() || third.is_held(); });
    co_await let_them_react(zk);
    CHECK(second.is_held() != third.is_held());
}

asio::awaitable<void> member_of_a_barrier_enters_again() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    double_barrier first{zk, "/round", 2, ""};
    double_barrier second{zk, "/round", 2, ""};
    const auto result = std::make_shared<std::optional<error_code>>();
    first.async_enter([result](error_code failed) { *result = failed; });
    co_await let_them_react(zk);
    co_await delete_all(zk, "/round");
    co_await second.async_enter(throwing);
    co_await await_condition([&] { return result->has_value(); });
    CHECK(*result == error_code{});
}

asio::awaitable<void> view_reports_edited_members() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    const group workers{zk, "/workers"};
    const ownership first = co_await workers.async_join("a", "old", throwing);
    const ownership second = co_await workers.async_join("b", "same", throwing);
    group_view view = workers.watch();
    co_await view.async_next(throwing);
    for (const std::string data : {"new", "newer"}) {
        co_await zk.async_set("/workers/a", data, throwing);
        const auto members = co_await view.async_next(throwing);
        REQUIRE(members.size() == 2);
        CHECK(members[0].data == data);
        CHECK(members[1].data == "same");
    }
}

asio::awaitable<void> only_contenders_delete_a_lock() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    const client::session stranger = co_await connected(server);
    co_await zk.async_add_auth("digest", "bob:secret", throwing);
    contest_options options;
    options.access = client::creator_acl();
    const lock door{zk, "/locks/door", options};
    ownership held = co_await door.async_acquire(throwing);
    CHECK(std::get<0>(co_await stranger.async_remove(held.node(), as_result)) == errc::no_auth);
    co_await stranger.async_create("/locks/of-another-team", "", throwing);
    co_await held.async_release(throwing);
}

asio::awaitable<std::string> join_as_curator_latch(client::session zk, std::string path) {
    const std::string prefix = path + "/_c_3f2b7c1e-5a90-4d1c-8e77-0123456789ab-latch-";
    const auto made =
        co_await zk.async_create(prefix, "", create_mode::ephemeral_sequential, throwing);
    co_return made.path;
}

asio::awaitable<void> unknown_contenders_count() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    co_await zk.async_create("/door", "", throwing);
    co_await zk.async_create("/door/report-", "", create_mode::persistent_sequential, throwing);
    const auto other =
        co_await zk.async_create("/door/n_", "", create_mode::ephemeral_sequential, throwing);
    const lock door{zk, "/door"};
    const auto [refused, none] = co_await door.async_try_acquire(as_result);
    CHECK(refused == error::not_acquired);
    const auto queue = co_await door.async_contenders(throwing);
    CHECK(queue.size() == 1);
    co_await zk.async_remove(other.path, throwing);
    const ownership held = co_await door.async_try_acquire(throwing);
    CHECK(held.is_held());
}

asio::awaitable<void> owner_and_waiter_yield_to_a_rival() {
    const testing::server server;
    const client::session zk = co_await connected(server);
    const lock door{zk, "/door"};
    const ownership first = co_await door.async_acquire(throwing);
    CHECK(first.is_held());
    const pending second;
    door.async_acquire(second.handler());
    co_await await_children(zk, "/door", 2);
    const std::string rival = co_await join_as_curator_latch(zk, "/door");
    const auto [why] = co_await first.async_lost(as_result);
    CHECK(why == error::other_recipe);
    CHECK_FALSE(first.is_held());
    co_await await_children(zk, "/door", 2);
    co_await let_them_react(zk);
    CHECK_FALSE(second.held->has_value());
    co_await zk.async_remove(rival, throwing);
    co_await await_condition([&] { return second.is_held(); });
}

asio::awaitable<void> leases_are_not_overlooked(layout names) {
    const testing::server server;
    const client::session zk = co_await connected(server);
    contest_options own;
    own.names = names;
    contest_options other;
    other.names = names == layout::kazoo ? layout::curator : layout::kazoo;
    const semaphore slots{zk, "/slots", 1, own};
    const semaphore other_slots{zk, "/slots", 1, other};
    const lock door{zk, "/slots"};
    ownership lease = co_await slots.async_acquire(throwing);
    const auto [lock_refused, no_lock] = co_await door.async_acquire(as_result);
    CHECK(lock_refused == error::other_recipe);
    const auto [lease_refused, no_lease] = co_await other_slots.async_acquire(as_result);
    CHECK(lease_refused == error::other_recipe);
    co_await lease.async_release(throwing);
    const ownership held = co_await door.async_acquire(throwing);
    const auto [refused_beside_lock, none] = co_await slots.async_acquire(as_result);
    CHECK(refused_beside_lock == error::other_recipe);
    CHECK(held.is_held());
}

asio::awaitable<void> kazoo_paths_stay() {
    testing::server server;
    const client::session zk = co_await connected(server);
    contest_options options;
    options.names = layout::kazoo;
    const lock door{zk, "/a/door", options};
    const semaphore slots{zk, "/b/slots", 1, options};
    const lock swept{zk, "/swept"};
    ownership held = co_await door.async_acquire(throwing);
    co_await held.async_release(throwing);
    held = co_await slots.async_acquire(throwing);
    co_await held.async_release(throwing);
    held = co_await swept.async_acquire(throwing);
    co_await held.async_release(throwing);
    co_await zk.async_close(throwing);
    server.advance(10min);
    const client::session later = co_await connected(server);
    co_await await_children(later, "/", 3); // a, b and zookeeper
    const auto locks = co_await children(later, "/a");
    const auto semaphores = co_await children(later, "/b");
    CHECK(locks.size() == 1);
    CHECK(semaphores.size() == 2);

    co_await later.async_set("/b/slots", "2", throwing); // as kazoo stores its number of leases
    const semaphore fewer{later, "/b/slots", 1, options};
    const auto [refused, none] = co_await fewer.async_acquire(as_result);
    CHECK(refused == error::other_recipe);
}

asio::awaitable<void> ownership_lasts_by_heartbeats() {
    testing::server server;
    client::settings chosen = settings_for(server);
    chosen.session_timeout = 6s;
    client::session zk{co_await asio::this_coro::executor, chosen};
    co_await zk.async_connect(throwing);
    const lock door{zk, "/door"};
    const ownership held = co_await door.async_acquire(throwing);
    const auto first_limit = held.held_until();
    CHECK(first_limit <= client::session_clock::now() + 4500ms); // before a follower's last report
    co_await await_condition([&] { return held.held_until() > first_limit; });
    server.partition();
    const auto [why] = co_await held.async_lost(as_result);
    CHECK(why == client::condition::session_lost);
    server.heal();
    const client::session other = co_await connected(server);
    co_await await_children(other, "/door", 0);
    CHECK_FALSE(held.is_held());
}

TEST_CASE("ownership: it ends for good when no quorum confirms the session", "[recipes]") {
    run(ownership_lasts_by_heartbeats);
}

TEST_CASE("other writers: an unknown node contends if it is ephemeral", "[recipes]") {
    run(unknown_contenders_count);
}

TEST_CASE("other writers: a lock yields to a recipe that ignores it", "[recipes]") {
    run(owner_and_waiter_yield_to_a_rival);
}

TEST_CASE("other writers: the leases of another semaphore refuse an acquisition", "[recipes]") {
    const layout names = GENERATE(layout::curator, layout::kazoo);
    run([names] { return leases_are_not_overlooked(names); });
}

TEST_CASE("other writers: the paths of kazoo's layout are persistent", "[recipes]") {
    run(kazoo_paths_stay);
}

TEST_CASE("other writers: a waiter enters a deleted queue again", "[recipes]") {
    run(waiter_enters_a_deleted_queue_again);
}

TEST_CASE("other writers: a writer waits for a reader that was a writer", "[recipes]") {
    run(writer_waits_for_a_downgraded_reader);
}

TEST_CASE("other writers: a semaphore keeps its count when its queue is deleted", "[recipes]") {
    run(semaphore_keeps_its_count);
}

TEST_CASE("other writers: a member enters a deleted barrier again", "[recipes]") {
    run(member_of_a_barrier_enters_again);
}

TEST_CASE("other writers: a view reports edited members", "[recipes]") {
    run(view_reports_edited_members);
}

TEST_CASE("other writers: a stranger cannot delete a protected lock", "[recipes]") {
    run(only_contenders_delete_a_lock);
}

TEST_CASE("blocking: every time limit gets a free lock", "[recipes][blocking]") {
    const testing::server server;
    client::blocking_session zk{settings_for(server)};
    const blocking_lock door{zk, "/door"};
    for (const auto limit :
         {std::chrono::milliseconds::min(), 0ms, std::chrono::milliseconds::max()}) {
        std::optional<blocking_ownership> held = door.acquire_within(limit);
        REQUIRE(held);
        CHECK_FALSE(door.acquire_within(0ms));
        held->release();
    }
}

TEST_CASE("blocking: a subtree is deleted across a broken connection", "[recipes][blocking]") {
    testing::server server;
    client::blocking_session zk{settings_for(server)};
    for (const std::size_t break_at : {0U, 1U, 2U, 100U, 303U, 600U}) {
        client::transaction tree;
        tree.create("/tree", "");
        for (int index = 0; index < 300; ++index) {
            const std::string child = "/tree/" + std::to_string(index);
            tree.create(child, "").create(child + "/leaf", "");
        }
        zk.commit(tree);
        server.break_after(break_at, testing::server::last_request::is_unanswered);
        remove_subtree(zk, "/tree");
        CHECK_FALSE(zk.exists("/tree"));
    }
    CHECK_NOTHROW(remove_subtree(zk, "/tree"));
    CHECK_THROWS_WITH(zk.get("/tree"), Catch::StartsWith("/tree: NoNode"));
}

TEST_CASE("blocking: a forked child owns nothing and does not hang", "[recipes][blocking]") {
    const testing::server server;
    std::optional<client::blocking_session> zk{std::in_place, settings_for(server)};
    blocking_ownership held = blocking_lock{*zk, "/door"}.acquire();
    const pid_t child = fork();
    if (child == 0) {
        const bool is_held = held.is_held();
        held = {};
        zk.reset();
        _exit(is_held ? 1 : 0);
    }
    int status = -1;
    waitpid(child, &status, 0);
    CHECK(status == 0);
    CHECK(zk->exists(held.node()));
}

} // namespace conclave::recipes::test::other_writers
