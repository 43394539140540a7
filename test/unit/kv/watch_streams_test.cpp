#include "test/unit/kv/watch_driver.hpp"

#include <catch2/catch.hpp>

namespace conclave::kv {

namespace {

using namespace std::chrono_literals;
using test::texts;
using test::watch_driver;
using test::watching;

constexpr bytes_view to_the_end{"\0", 1};

watch_create_request
watching_from(std::int64_t start_revision, bytes_view key, bytes_view range_end = {}) {
    watch_create_request request = watching(key, range_end);
    request.start_revision = start_revision;
    return request;
}

/// Watches of one key have no order among themselves.
texts sorted(texts lines) {
    std::sort(lines.begin(), lines.end());
    return lines;
}

} // namespace

// ---- create and cancel ----

TEST_CASE("watches: a new watch is confirmed before its first event", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("a"));
    server.put("a", "1");
    CHECK(server.take(client) == texts{"0@1 created", "0@2 PUT a=1@2"});
}

TEST_CASE("watches: the server numbers watches from 0 on", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    for (const std::int64_t asked : {5, 0, 1, -7, 0}) {
        watch_create_request request = watching("a");
        request.watch_id = asked;
        server.create(client, request);
    }
    CHECK(
        server.take(client) ==
        texts{"5@1 created", "0@1 created", "1@1 created", "-7@1 created", "2@1 created"}
    );
}

TEST_CASE("watches: a request that cannot be is canceled at once", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    watch_create_request request = watching("a");
    request.watch_id = 3;
    server.create(client, request);
    server.create(client, request);
    server.create(client, watching("b", "a"));
    server.create(client, watching("b", "b"));
    server.create(client, watching_from(-1, "a"));
    CHECK(
        server.take(client) ==
        texts{
            "3@1 created",
            "-1@1 created canceled (mvcc: duplicate watch ID provided on the WatchStream)",
            "-1@1 created canceled (mvcc: watcher range is empty)",
            "-1@1 created canceled (mvcc: watcher range is empty)",
            "-1@1 created canceled (etcdserver: mvcc: required revision has been compacted)"}
    );
    CHECK(server.streams().watch_count() == 1);
}

TEST_CASE("watches: a canceled watch gets no event", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("a"));
    server.create(client, watching("a"));
    server.cancel(client, 0);
    server.cancel(client, 0);
    server.cancel(client, 9);
    server.put("a", "1");
    CHECK(
        server.take(client) == texts{"0@1 created", "1@1 created", "0@1 canceled", "1@2 PUT a=1@2"}
    );
}

TEST_CASE(
    "watches: a message without content is ignored and others end the stream", "[kv][watches]"
) {
    watch_driver server;
    const call_id client = server.open();
    CHECK(server.send(client, {}));
    CHECK(server.take(client).empty());
    CHECK_FALSE(server.streams().receive(client, "\x0a\x05", 1ns));
    CHECK(server.streams().receive({9, 9}, "\x0a\x05", 1ns)); // there is no such stream
}

TEST_CASE("watches: a closed stream leaves nothing", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("a"));
    server.create(client, watching_from(9, "a"));
    server.put("a");
    server.streams().close(client);
    server.streams().close(client);
    CHECK(server.take(client).empty());
    CHECK(server.streams().watch_count() == 0);
    CHECK(server.streams().stream_count() == 0);
}

TEST_CASE("watches: those of closed streams are dropped in steps", "[kv][watches]") {
    watch_driver server;
    const call_id other = server.open(2);
    server.create(other, watching("a"));
    server.take(other);
    const std::array closed{server.open(), server.open()};
    for (const call_id each : closed) {
        for (int count = 0; count < 10; ++count) {
            server.create(each, count % 2 == 0 ? watching("a") : watching_from(9, "a"));
        }
        server.take(each);
    }
    for (const call_id each : closed) {
        server.streams().close(each);
    }
    CHECK(server.streams().stream_count() == 1);
    CHECK(server.streams().watch_count() == 21);
    server.work(3);
    CHECK(server.streams().watch_count() == 18);

    server.put("a", "1");
    server.deliver();
    CHECK(server.received(other).size() == 1);
    CHECK(server.received(closed[0]).empty());

    server.settle(3);
    CHECK(server.streams().watch_count() == 1);
    CHECK(server.streams().behind_count() == 0);
}

TEST_CASE("watches: a new one takes the memory of a closed one", "[kv][watches]") {
    watch_settings settings;
    settings.total_cost_max = 4;
    watch_driver server{settings};
    call_id client{};
    for (int round = 0; round < 3; ++round) {
        server.streams().close(client);
        client = server.open();
        for (int count = 0; count < 4; ++count) {
            server.create(client, watching("a"));
        }
        CHECK(server.streams().watch_count() == 4);
    }
    server.take(client);
    server.put("a");
    CHECK(server.take(client).size() == 4);
}

// ---- events ----

TEST_CASE("watches: a watch sees its range and nothing else", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("b"));
    server.create(client, watching("b", "d"));
    server.create(client, watching("c", to_the_end));
    server.create(client, watching("", to_the_end));
    server.take(client);
    server.put("a");
    CHECK(sorted(server.take(client)) == texts{"3@2 PUT a=v@2"});
    server.put("b");
    CHECK(sorted(server.take(client)) == texts{"0@3 PUT b=v@3", "1@3 PUT b=v@3", "3@3 PUT b=v@3"});
    server.put("d");
    CHECK(sorted(server.take(client)) == texts{"2@4 PUT d=v@4", "3@4 PUT d=v@4"});
}

TEST_CASE("watches: the events of a revision are in one message", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("a", "z"));
    server.put("a", "1");
    server.take(client);
    server.txn(
        {test::put_op({"b", "1"}), test::delete_op({"a", {}, false}), test::put_op({"c", "1"})}
    );
    CHECK(server.take(client) == texts{"0@3 PUT b=1@3 DELETE a@3 PUT c=1@3"});
}

TEST_CASE("watches: the previous value is sent to those who ask for it", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching("a"));
    watch_create_request request = watching("a");
    request.prev_kv = true;
    server.create(client, request);
    server.take(client);
    server.put("a", "1");
    CHECK(sorted(server.take(client)) == texts{"0@2 PUT a=1@2", "1@2 PUT a=1@2"});
    server.put("a", "2");
    CHECK(sorted(server.take(client)) == texts{"0@3 PUT a=2@3", "1@3 PUT a=2@3 was 1@2"});
    server.remove("a");
    CHECK(sorted(server.take(client)) == texts{"0@4 DELETE a@4", "1@4 DELETE a@4 was 2@3"});
}

TEST_CASE("watches: filters drop events and revisions that are left empty", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    for (const std::vector<watch_filter>& filters :
         {std::vector{watch_filter::no_put},
          std::vector{watch_filter::no_delete},
          std::vector{watch_filter::no_put, watch_filter::no_delete},
          std::vector{watch_filter{7}}}) {
        watch_create_request request = watching("a");
        request.filters = filters;
        server.create(client, request);
    }
    server.take(client);
    server.put("a");
    CHECK(sorted(server.take(client)) == texts{"1@2 PUT a=v@2", "3@2 PUT a=v@2"});
    server.remove("a");
    CHECK(sorted(server.take(client)) == texts{"0@3 DELETE a@3", "3@3 DELETE a@3"});
}

// ---- start revisions ----

TEST_CASE("watches: a watch from the past replays the history in one message", "[kv][watches]") {
    watch_driver server;
    server.put("a", "1");
    server.put("a", "2");
    server.put("b", "1");
    server.put("a", "3");
    server.put("b", "2");
    const call_id client = server.open();
    watch_create_request request = watching_from(3, "a");
    request.prev_kv = true;
    server.create(client, request);
    CHECK(server.streams().behind_count() == 1);
    CHECK(server.take(client) == texts{"0@6 created", "0@6 PUT a=2@3 was 1@2 PUT a=3@5 was 2@3"});
    CHECK(server.streams().behind_count() == 0);
    server.put("a", "4");
    CHECK(server.take(client) == texts{"0@7 PUT a=4@7 was 3@5"});
}

TEST_CASE("watches: a watch from the future gets nothing older", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching_from(4, "a"));
    server.put("a", "2");
    server.put("a", "3");
    CHECK(server.take(client) == texts{"0@1 created"});
    server.put("a", "4");
    server.put("a", "5");
    CHECK(server.take(client) == texts{"0@5 PUT a=4@4 PUT a=5@5"});
}

TEST_CASE("watches: a watch below the compacted revision is canceled", "[kv][watches]") {
    watch_driver server;
    server.put("a", "1");
    server.put("a", "2");
    server.put("a", "3");
    server.compact(3);
    const call_id client = server.open();
    server.create(client, watching_from(2, "a"));
    CHECK(server.take(client) == texts{"0@4 created", "0@0 canceled compacted=3"});
    CHECK(server.streams().watch_count() == 0);
}

TEST_CASE("watches: a watch from the compacted revision misses no event", "[kv][watches]") {
    watch_driver server;
    server.put("a", "1");
    server.put("b", "1");
    server.remove("a");
    server.put("b", "2");
    server.compact(4);
    const call_id client = server.open();
    watch_create_request request = watching_from(4, "a", "c");
    request.prev_kv = true;
    server.create(client, request);
    CHECK(server.take(client) == texts{"0@5 created", "0@5 DELETE a@4 PUT b=2@5 was 1@3"});
}

// ---- progress ----

TEST_CASE("watches: a progress request is answered once for all watches", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.ask_progress(client);
    CHECK(server.take(client) == texts{"-1@1"}); // also without a watch
    server.create(client, watching("a"));
    server.create(client, watching("b"));
    server.put("c");
    server.ask_progress(client);
    server.ask_progress(client);
    CHECK(server.take(client) == texts{"0@1 created", "1@1 created", "-1@2"});
}

TEST_CASE("watches: progress is never ahead of an event", "[kv][watches]") {
    watch_driver server;
    const call_id client = server.open();
    server.put("a", "1");
    server.create(client, watching_from(2, "a"));
    server.ask_progress(client);
    server.deliver();
    server.put("a", "2");
    CHECK(server.take(client) == texts{"0@2 created", "0@3 PUT a=1@2 PUT a=2@3", "-1@3"});
}

TEST_CASE("watches: progress is not older than the start of a watch", "[kv][watches]") {
    // A client that has seen revision 3 elsewhere connects to a server that lags.
    watch_driver server;
    const call_id client = server.open();
    server.create(client, watching_from(4, "a"));
    server.ask_progress(client);
    server.put("b");
    CHECK(server.take(client) == texts{"0@1 created"});
    server.put("b");
    CHECK(server.take(client) == texts{"-1@3"});
}

TEST_CASE("watches: an idle watch reports its progress if that was asked", "[kv][watches]") {
    watch_settings settings;
    settings.progress_interval = 10s;
    watch_driver server{settings};
    const call_id client = server.open();
    watch_create_request request = watching("a");
    server.create(client, request);
    CHECK_FALSE(server.streams().next_deadline());
    request.progress_notify = true;
    server.create(client, request);
    request.start_revision = 9;
    server.create(client, request);
    server.put("b");
    server.take(client);

    server.advance(9'999ms);
    CHECK(server.take(client).empty());
    server.advance(1'001ms); // up to a tenth more than the interval
    CHECK(server.take(client) == texts{"1@2"});
    server.put("a");
    server.take(client);
    server.advance(11s);
    CHECK(server.take(client).empty()); // it had an event
    server.advance(11s);
    CHECK(server.take(client) == texts{"1@3"});
}

// ---- slow clients ----

TEST_CASE("watches: a client that does not read loses nothing", "[kv][watches]") {
    watch_settings settings;
    settings.stream_unsent_max = 100;
    watch_driver server{settings};
    const call_id slow = server.open();
    const call_id quick = server.open();
    server.create(slow, watching("a", "c"));
    server.create(slow, watching("b"));
    server.create(quick, watching("a"));
    server.take(slow);
    server.take(quick);

    server.pause(slow);
    const bytes large(100, 'x');
    server.put("a", large);
    server.take(slow);
    server.put("a", "3");
    server.put("b", "4");
    server.put("a", "5");
    CHECK(server.take(slow).empty());
    CHECK(server.streams().behind_count() == 2);
    CHECK(server.take(quick).size() == 2);

    server.ask_progress(slow);
    CHECK(server.take(slow).empty());
    server.resume(slow);
    CHECK(server.take(slow) == texts{"0@5 PUT a=3@3 PUT b=4@4 PUT a=5@5", "1@5 PUT b=4@4", "-1@5"});
    CHECK(server.streams().behind_count() == 0);
}

TEST_CASE("watches: a slow stream delays its connection only above a limit", "[kv][watches]") {
    watch_settings settings;
    settings.connection_unsent_max = 150;
    watch_driver server{settings};
    const call_id slow = server.open(1);
    const call_id neighbour = server.open(1);
    const call_id other = server.open(2);
    for (const call_id each : {slow, neighbour, other}) {
        server.create(each, watching(each == slow ? "b" : "a"));
        server.take(each);
    }
    server.pause(slow);
    server.put("b", "2");
    server.put("a", "3");
    CHECK(server.take(neighbour) == texts{"0@3 PUT a=3@3"});
    server.put("b", bytes(150, 'x'));
    server.take(slow);
    server.put("a", "5");
    CHECK(server.take(neighbour).empty());
    CHECK(server.take(other) == texts{"0@3 PUT a=3@3", "0@5 PUT a=5@5"});

    server.streams().close(slow);
    CHECK(server.take(neighbour) == texts{"0@5 PUT a=5@5"});
}

TEST_CASE("watches: a slow watch that a compaction overtakes is canceled", "[kv][watches]") {
    watch_settings settings;
    settings.stream_unsent_max = 10;
    watch_driver server{settings};
    const call_id client = server.open();
    server.create(client, watching("a"));
    server.create(client, watching("b"));
    server.take(client);
    server.pause(client);
    server.put("a", "2");
    server.take(client);
    server.put("a", "3");
    server.put("a", "4");
    server.take(client);
    server.compact(4);
    server.resume(client);
    CHECK(server.take(client) == texts{"0@0 canceled compacted=4"});
    server.put("b", "5");
    CHECK(server.take(client) == texts{"1@5 PUT b=5@5"});
}

TEST_CASE("watches: a compaction does not overtake a watch that is served", "[kv][watches]") {
    watch_settings settings;
    settings.reading.steps_per_turn = 1;
    watch_driver server{settings};
    const call_id client = server.open();
    server.create(client, watching("a", to_the_end));
    server.take(client);
    server.txn({test::put_op({"a", "2"}), test::put_op({"b", "2"}), test::put_op({"c", "2"})});
    server.put("a", "3");
    server.compact(3);
    CHECK(server.streams().has_work());
    CHECK(server.take(client) == texts{"0@3 PUT a=2@2 PUT b=2@2 PUT c=2@2 PUT a=3@3"});
}

TEST_CASE("watches: a compaction takes no previous value from a begun revision", "[kv][watches]") {
    watch_settings settings;
    settings.reading.steps_per_turn = 1;
    const auto events = [&](bool is_compacted) {
        watch_driver server{settings};
        server.txn({test::put_op({"a", "1"}), test::put_op({"b", "1"}), test::put_op({"c", "1"})});
        const call_id client = server.open();
        watch_create_request request = watching("a", to_the_end);
        request.prev_kv = true;
        server.create(client, request);
        server.take(client);
        server.txn({test::put_op({"a", "2"}), test::put_op({"b", "2"}), test::put_op({"c", "2"})});
        if (is_compacted) {
            server.compact(3);
        }
        REQUIRE(server.streams().has_work());
        return server.take(client);
    };
    CHECK(events(true) == events(false));
}

// ---- large revisions ----

TEST_CASE("watches: a large revision is cut if the watch allows it", "[kv][watches]") {
    watch_settings settings;
    settings.reading.message_size_max = 60;
    watch_driver server{settings};
    const call_id client = server.open();
    server.create(client, watching("a", "z"));
    watch_create_request request = watching("a", "z");
    request.fragment = true;
    server.create(client, request);
    server.take(client);
    const bytes value(20, 'x');
    server.txn({test::put_op({"a", value}), test::put_op({"b", value}), test::put_op({"c", value})}
    );
    texts got = server.take(client);
    for (std::string& each : got) {
        each.erase(std::remove(each.begin(), each.end(), 'x'), each.end());
    }
    CHECK(
        got ==
        texts{
            "1@2 fragment PUT a=@2",
            "1@2 fragment PUT b=@2",
            "0@2 PUT a=@2 PUT b=@2 PUT c=@2",
            "1@2 PUT c=@2"}
    );
}

TEST_CASE(
    "watches: a client that stops within a cut revision gets the rest later", "[kv][watches]"
) {
    watch_settings settings;
    settings.stream_unsent_max = 30;
    settings.reading.message_size_max = 1;
    watch_driver server{settings};
    const call_id client = server.open();
    watch_create_request request = watching("a", "z");
    request.fragment = true;
    server.create(client, request);
    server.take(client);
    server.pause(client);
    server.txn({test::put_op({"a", "1"}), test::put_op({"b", "1"}), test::put_op({"c", "1"})});
    server.put("a", "2");
    CHECK(server.take(client) == texts{"0@2 fragment PUT a=1@2", "0@2 fragment PUT b=1@2"});
    server.resume(client);
    CHECK(server.take(client) == texts{"0@2 PUT c=1@2", "0@3 PUT a=2@3"});
}

TEST_CASE("watches: watches share the memory for a large revision in turns", "[kv][watches]") {
    watch_settings settings;
    settings.reading.gathered_size_max = 100;
    watch_driver server{settings};
    const call_id client = server.open();
    for (const bytes_view begin : {"a", "b", "c"}) {
        server.create(client, watching(begin, "z"));
    }
    server.take(client);
    const bytes value(GENERATE(30, 300), 'x'); // a large event is not copied for each range
    server.txn({test::put_op({"c", value}), test::put_op({"d", value})});
    server.put("c", "3");
    const texts got = server.take(client);
    for (const bytes_view watch : {"0@", "1@", "2@"}) {
        std::string events;
        for (const std::string& each : got) {
            events += each.starts_with(watch) ? each.substr(each.find(' ')) : "";
        }
        events.erase(std::remove(events.begin(), events.end(), 'x'), events.end());
        CHECK(events == " PUT c=@2 PUT d=@2 PUT c=3@3");
    }
}

// ---- limits ----

TEST_CASE("watches: a stream and a server have a largest number of watches", "[kv][watches]") {
    watch_settings settings;
    settings.stream_cost_max = 2;
    settings.total_cost_max = 3;
    watch_driver server{settings};
    const call_id first = server.open();
    const call_id second = server.open();
    const bytes refused = "created canceled (etcdserver: too many requests)";
    server.create(first, watching(bytes(600, 'k'))); // counts as three
    server.create(first, watching("a"));
    server.create(first, watching("a"));
    server.create(first, watching("a"));
    CHECK(
        server.take(first) ==
        texts{"-1@1 " + refused, "0@1 created", "1@1 created", "-1@1 " + refused}
    );
    server.create(second, watching("a"));
    server.create(second, watching("a"));
    CHECK(server.take(second) == texts{"0@1 created", "-1@1 " + refused});
    server.cancel(first, 0);
    server.create(second, watching("a"));
    CHECK(server.take(second) == texts{"1@1 created"});
}

TEST_CASE("watches: a connection with most of them makes room for another", "[kv][watches]") {
    watch_settings settings;
    settings.total_cost_max = 4;
    watch_driver server{settings};
    const call_id older = server.open(1);
    const call_id newer = server.open(1);
    for (const call_id each : {older, older, newer, newer}) {
        server.create(each, watching("a"));
    }
    const call_id other = server.open(2);
    server.create(other, watching("a"));
    CHECK(server.take(other) == texts{"0@1 created"});
    CHECK(server.streams().take_evicted() == std::vector{newer});
    CHECK(server.streams().watch_count() == 3);
}

TEST_CASE("watches: a client that asks without reading loses its stream", "[kv][watches]") {
    watch_settings settings;
    settings.answers_unsent_max = 1000;
    watch_driver server{settings};
    const call_id client = server.open();
    server.pause(client);
    int count = 0;
    while (count < 1000 && server.send(client, {watching("b", "a")})) {
        server.deliver();
        ++count;
    }
    CHECK(count == 19); // of 53 bytes each
}

} // namespace conclave::kv
