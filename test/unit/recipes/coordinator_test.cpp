/// The client that outlives its sessions, and the functions that it supervises.
#include <conclave/coordinator.hpp>
#include <conclave/testing/server.hpp>

#include <catch2/catch.hpp>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <future>
#include <sys/resource.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace conclave::coordinator_test {

using namespace std::chrono_literals;
using event_kind = coordinator_event::kind;

/// Values that other threads add, and for which a test waits.
template <class Value>
class journal {
public:
    void add(Value value) {
        const std::scoped_lock lock{mutex_};
        values_.push_back(std::move(value));
        added_.notify_all();
    }

    /// Returns the next value for which `matches` is true, and skips those before it.
    template <class Predicate>
    Value await(Predicate matches) {
        std::unique_lock lock{mutex_};
        do {
            REQUIRE(added_.wait_for(lock, 1min, [&] { return taken_ < values_.size(); }));
        } while (!matches(values_[taken_++]));
        return values_[taken_ - 1];
    }

    Value next() {
        return await([](const Value&) { return true; });
    }

    std::vector<Value> all() {
        const std::scoped_lock lock{mutex_};
        return values_;
    }

private:
    std::mutex mutex_;
    std::condition_variable added_;
    std::vector<Value> values_;
    std::size_t taken_ = 0;
};

/// A coordinator whose events are kept.
struct program {
    explicit program(const testing::server& server, std::chrono::milliseconds timeout = 20s)
        : zk{{.servers = server.address(),
              .session_timeout = timeout,
              .on_event = [this](const auto& event) {
                  events.add(event);
              }}} {}

    coordinator_event await(event_kind wanted) {
        return events.await([&](const coordinator_event& each) { return each.what == wanted; });
    }

    session_id session() {
        const std::string probe = zk.create("/probe-", "", create_mode::ephemeral_sequential).path;
        return zk.exists(probe).value_or(client::node_stat{}).ephemeral_owner;
    }

    journal<coordinator_event> events;
    coordinator zk;
};

/// A thread that campaigns, and leads until it is asked to stop.
struct candidate {
    candidate(coordinator& zk, const std::string& name)
        : thread{[this, &zk, name](std::stop_token leave) {
            const auto lead = [this](const std::stop_token& stop, std::int64_t token) {
                terms.add(token);
                sleep_for(stop, std::chrono::milliseconds::max());
                terms.add(0);
            };
            zk.run_as_leader("/election", lead, {.identifier = name, .stop = std::move(leave)});
        }} {}

    journal<std::int64_t> terms; ///< the token when a term begins, and 0 when it ends
    std::jthread thread;
};

template <class Call>
std::error_code code_of(Call call) {
    try {
        call();
    } catch (const std::system_error& failed) {
        return failed.code();
    }
    return {};
}

lock_outcome try_lock(coordinator& zk) {
    return zk.run_with_lock("/lock", [](const auto&, auto) {}, {.wait_limit = 0ms});
}

recipes::service_instance mail_server() {
    recipes::service_instance instance;
    instance.name = "mail";
    instance.id = "a";
    return instance;
}

TEST_CASE("coordinator: a leader campaigns again after its session has expired", "[coordinator]") {
    testing::server server;
    program one{server};
    candidate leader{one.zk, "one"};
    std::int64_t token = leader.terms.next();
    for (int round = 0; round < 3; ++round) {
        REQUIRE(server.expire(one.session()));
        CHECK(leader.terms.next() == 0);
        const std::int64_t later = leader.terms.next();
        CHECK(later > token);
        CHECK(one.await(event_kind::lost).fencing_token == std::exchange(token, later));
    }
}

TEST_CASE(
    "coordinator: the stop comes a grace period before the session can expire", "[coordinator]"
) {
    testing::server server;
    program one{server, 3s};
    std::size_t session_count = 0;
    const auto outcome = one.zk.run_with_lock(
        "/lock",
        [&](const std::stop_token& stop, auto) {
            server.partition();
            sleep_for(stop, 1min);
            one.await(event_kind::stop_overdue);
            session_count = server.session_count();
            server.heal();
        },
        {.aborts_if_overdue = false}
    );
    CHECK(outcome == lock_outcome::interrupted);
    CHECK(session_count == 1);
    const auto events = one.events.all();
    CHECK(std::ranges::count(events, event_kind::stop_requested, &coordinator_event::what) == 1);
    CHECK(std::ranges::count(events, event_kind::acquired, &coordinator_event::what) == 1);
}

TEST_CASE("coordinator: a function that outlasts its lock ends the process", "[coordinator]") {
    const pid_t child = fork();
    if (child == 0) {
        const rlimit no_core{};
        setrlimit(RLIMIT_CORE, &no_core);
        std::signal(SIGABRT, SIG_DFL); // Catch would report it.
        testing::server server;
        program one{server, 3s};
        static_cast<void>(one.zk.run_with_lock("/lock", [&](const auto&, auto) {
            server.partition();
            sleep_for({}, 1min);
        }));
        _exit(0);
    }
    int status = 0;
    waitpid(child, &status, 0);
    CHECK((WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT));
}

TEST_CASE("coordinator: an outage blocks a read only until the stop", "[coordinator]") {
    testing::server server;
    program one{server, 6s};
    const auto outcome = one.zk.run_with_lock("/lock", [&](const auto& stop, auto) {
        server.partition();
        CHECK(code_of([&] { one.zk.get("/"); }) == client::error::not_sent);
        sleep_for(stop, 1min);
        server.heal();
    });
    CHECK(outcome == lock_outcome::interrupted);
    const auto events = one.events.all();
    CHECK(std::ranges::count(events, event_kind::stop_overdue, &coordinator_event::what) == 0);
}

TEST_CASE("coordinator: a reconnect does not stop the function", "[coordinator]") {
    testing::server server;
    program one{server};
    one.await(event_kind::connected);
    const auto outcome = one.zk.run_with_lock("/lock", [&](const auto&, auto) {
        server.drop_connections();
        one.await(event_kind::connected);
    });
    CHECK(outcome == lock_outcome::completed);
}

TEST_CASE(
    "coordinator: the lock is released only after the function has returned", "[coordinator]"
) {
    const testing::server server;
    program one{server};
    program other{server};
    const auto outcome =
        one.zk.run_with_lock("/lock", [&](const std::stop_token& stop, auto token) {
            one.zk.close();
            CHECK_FALSE(sleep_for(stop, 1min));
            CHECK(try_lock(other.zk) == lock_outcome::not_acquired);
            CHECK(
                other.zk.run_with_lock("/lock", {}, {.wait_limit = 10ms}) ==
                lock_outcome::not_acquired
            );
            one.zk.commit(client::transaction{}.create("/last-words", ""), token);
        });
    CHECK(outcome == lock_outcome::interrupted);
    CHECK(try_lock(other.zk) == lock_outcome::completed);
    CHECK(other.zk.exists("/last-words"));
    CHECK(try_lock(one.zk) == lock_outcome::not_acquired);
}

TEST_CASE("coordinator: an exception releases the lock and reaches the caller", "[coordinator]") {
    const testing::server server;
    program one{server};
    const auto fail = [](const auto&, auto) {
        throw std::logic_error{"failed"};
    };
    CHECK_THROWS_AS(one.zk.run_as_leader("/lock", fail), std::logic_error);
    CHECK(try_lock(one.zk) == lock_outcome::completed);
}

TEST_CASE(
    "coordinator: a deleted lock stops the function and rejects its writes", "[coordinator]"
) {
    const testing::server server;
    program one{server};
    const auto outcome =
        one.zk.run_with_lock("/lock", [&](const std::stop_token& stop, auto token) {
            // A stop callback may call the coordinator.
            const std::stop_callback on_stop{stop, [&] {
                                                 one.zk.sync("/");
                                             }};
            one.zk.remove_subtree("/lock");
            CHECK_FALSE(sleep_for(stop, 1min));
            CHECK(code_of([&] {
                      one.zk.commit(client::transaction{}.create("/late", ""), token);
                  }) == recipes::error::not_owner);
        });
    CHECK(outcome == lock_outcome::interrupted);
    CHECK(one.await(event_kind::lost).error == recipes::error::not_owner);
    CHECK_FALSE(one.zk.exists("/late"));
}

TEST_CASE("coordinator: an observer sees each leader, also on a new session", "[coordinator]") {
    testing::server server;
    program one{server};
    program observer{server};
    journal<std::string> leaders;
    const auto watch = observer.zk.watch_leader("/election", [&](const auto& leader) {
        leaders.add(leader ? leader->identifier : "nobody");
    });
    CHECK(leaders.next() == "nobody");
    std::optional<candidate> first{std::in_place, one.zk, "first"};
    CHECK(leaders.next() == "first");
    std::optional<candidate> second{std::in_place, one.zk, "second"};
    server.expire(observer.session());
    observer.await(event_kind::session_lost);
    while (one.zk.get_children("/election").names.size() < 2) {
    }
    first.reset();
    CHECK(leaders.next() == "second");
    second.reset();
    CHECK(leaders.next() == "nobody");
}

TEST_CASE("coordinator: a latch enters again after each kind of loss", "[coordinator]") {
    testing::server server;
    program one{server};
    const latch leading = one.zk.start_latch("/latch");
    const auto first = leading.await_leadership();
    REQUIRE(first);
    CHECK_FALSE(one.zk.start_latch("/latch").await_leadership(10ms));
    server.expire(one.session());
    one.await(event_kind::lost);
    const auto second = leading.await_leadership();
    CHECK(second > first);
    one.zk.remove_subtree("/latch");
    one.await(event_kind::lost);
    CHECK(leading.await_leadership() > second);
    one.zk.close();
    CHECK_FALSE(leading.leadership());
    CHECK_FALSE(leading.await_leadership());
}

TEST_CASE("coordinator: a registration comes back, and ends with its object", "[coordinator]") {
    testing::server server;
    program one{server};
    program observer{server};
    journal<std::size_t> counts;
    subscription registration = one.zk.register_service("/services", mail_server());
    const auto watch = observer.zk.watch_service("/services", "mail", [&](const auto& all) {
        counts.add(all.size());
    });
    CHECK(counts.next() == 1);
    one.await(event_kind::acquired);
    server.expire(one.session());
    one.await(event_kind::acquired);
    observer.zk.remove("/services/mail/a");
    one.await(event_kind::acquired);
    CHECK(observer.zk.exists("/services/mail/a"));
    registration = {};
    while (observer.zk.exists("/services/mail/a")) {
    }
    counts.await([](std::size_t count) { return count == 0; });
}

TEST_CASE("coordinator: a cache reports what changed between two sessions", "[coordinator]") {
    testing::server server;
    program one{server};
    program writer{server};
    writer.zk.commit(
        client::transaction{}.create("/app", "").create("/app/old", "").create("/app/kept", "")
    );
    journal<std::string> changes;
    const cache nodes = one.zk.start_cache("/app", [&](const cache& now, const auto& changed) {
        for (const recipes::tree_change& each : changed) {
            changes.add(each.path + (now.find(each.path) ? " exists" : " is gone"));
        }
    });
    CHECK(nodes.children("/app") == std::vector<std::string>{"kept", "old"});
    server.expire(one.session());
    writer.zk.commit(client::transaction{}.remove("/app/old").create("/app/new", "1"));
    changes.await([](const auto& each) { return each == "/app/new exists"; });
    CHECK(changes.next() == "/app/old is gone");
    CHECK(nodes.snapshot().at("/app/new").data == "1");
    CHECK(std::ranges::count(changes.all(), "/app/kept exists") == 0);
}

TEST_CASE("coordinator: a cache that was too large recovers", "[coordinator]") {
    const testing::server server;
    program one{server};
    one.zk.create("/app", "old");
    journal<bool> changes;
    const cache nodes = one.zk.start_cache(
        "/app", [&](const auto&, const auto&) { changes.add(true); }, {.node_count_max = 1}
    );
    one.zk.create("/app/surplus", "");
    CHECK(one.await(event_kind::failed).error == recipes::error::too_large);
    CHECK_FALSE(nodes.is_current());
    one.zk.commit(client::transaction{}.remove("/app/surplus").set("/app", "new"));
    changes.next();
    CHECK(nodes.snapshot().at("/app").data == "new");
}

TEST_CASE("coordinator: a blocked callback does not delay the stop", "[coordinator]") {
    const testing::server server;
    std::promise<void> unblocked;
    const auto block = [until = unblocked.get_future().share()](const auto&) {
        until.wait();
    };
    coordinator zk{{.servers = server.address(), .on_event = block}};
    const auto outcome = zk.run_with_lock("/lock", [&](const std::stop_token& stop, auto) {
        zk.remove_subtree("/lock");
        CHECK_FALSE(sleep_for(stop, 1min));
    });
    unblocked.set_value();
    CHECK(outcome == lock_outcome::interrupted);
}

TEST_CASE("coordinator: the default ACL protects a lock and its parents", "[coordinator]") {
    const testing::server server;
    program stranger{server};
    coordinator zk{
        {.servers = server.address(),
         .auth = {{"digest", "bob:secret"}},
         .default_acl = client::creator_acl()}};
    const auto outcome = zk.run_with_lock("/locks/job", [&](const auto&, auto token) {
        const std::string node = "/locks/job/" + zk.get_children("/locks/job").names.at(0);
        CHECK(code_of([&] { stranger.zk.remove(node); }) == errc::no_auth);
        CHECK(code_of([&] { stranger.zk.create("/locks/other", ""); }) == errc::no_auth);
        zk.commit(client::transaction{}.create("/secret", ""), token);
        CHECK(code_of([&] { stranger.zk.get("/secret"); }) == errc::no_auth);
    });
    CHECK(outcome == lock_outcome::completed);
}

TEST_CASE("coordinator: errors name the path or the servers", "[coordinator]") {
    const testing::server server;
    program one{server};
    CHECK_THROWS_WITH(one.zk.get("/missing"), "/missing: NoNode");
    CHECK_THROWS_WITH(one.zk.run_as_leader("relative", {}), "relative: BadArguments");
    CHECK_THROWS_WITH(one.zk.start_latch("relative"), "relative: BadArguments");
    CHECK_THROWS_WITH(one.zk.start_cache("relative"), "relative: BadArguments");
    CHECK_THROWS_WITH(one.zk.remove_subtree("/"), "/: BadArguments");
    CHECK_THROWS_WITH(
        coordinator({.servers = server.address(), .auth = {{"no such scheme", ""}}}),
        "cannot open a session with " + server.address() + ": AuthFailed"
    );
    CHECK_THROWS_AS(coordinator({.servers = "host:port"}), std::invalid_argument);
}

TEST_CASE(
    "coordinator: its destructor ends the calls of other threads and the session", "[coordinator]"
) {
    const testing::server server;
    std::optional<program> one{std::in_place, server};
    const cache survivor = one->zk.start_cache("/zookeeper");
    candidate leader{one->zk, "leader"};
    leader.terms.next();
    one.reset();
    CHECK(leader.terms.all().back() == 0);
    CHECK(server.session_count() == 0);
    CHECK(survivor.find("/zookeeper"));
    CHECK_FALSE(survivor.is_current());
}

TEST_CASE(
    "coordinator: a forked child fails at once and leaves the session alone", "[coordinator]"
) {
    const testing::server server;
    auto zk = std::make_unique<coordinator>(coordinator_settings{.servers = server.address()});
    subscription registration = zk->register_service("/services", mail_server());
    const pid_t child = fork();
    if (child == 0) {
        const bool has_failed = code_of([&] { zk->exists("/"); }) == client::error::forked;
        registration = {};
        zk.reset();
        _exit(has_failed ? 0 : 1);
    }
    int status = -1;
    waitpid(child, &status, 0);
    CHECK(status == 0);
    CHECK(zk->exists("/services/mail/a"));
}

TEST_CASE("coordinator: a function or a callback can destroy it, as std::exit does") {
    const testing::server server;
    program other{server};
    auto zk = std::make_unique<coordinator>(coordinator_settings{.servers = server.address()});
    SECTION("a function") {
        zk->run_as_leader("/lock", [&](const auto&, auto) { zk.reset(); });
    }
    SECTION("a callback") {
        journal<bool> ends;
        std::promise<void> started;
        const auto watch = zk->watch_leader("/lock", [&](const auto& leader) {
            if (leader && zk) {
                started.get_future().wait();
                zk.reset();
                ends.add(true);
            }
        });
        started.set_value();
        static_cast<void>(other.zk.run_with_lock("/lock", [&](const auto&, auto) { ends.next(); }));
    }
    CHECK(zk == nullptr);
    CHECK(try_lock(other.zk) == lock_outcome::completed);
}

TEST_CASE("coordinator: registering an id again replaces the instance") {
    const testing::server server;
    program one{server};
    recipes::service_instance instance = mail_server();
    subscription registration = one.zk.register_service("/services", instance);
    instance.port = 2525;
    registration = one.zk.register_service("/services", instance);
    CHECK_THAT(one.zk.get("/services/mail/a").data, Catch::Contains("2525"));
}

} // namespace conclave::coordinator_test
