/// The way from the members in force to the declared ones (decision 21).
#include "server/core/replica/declared_steps.hpp"

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include <algorithm>

using namespace conclave;

namespace {

/// "124o" lists the voters 1 and 2, and the observer 4.
zab::membership seats(bytes_view text) {
    zab::membership made;
    for (std::size_t at = 0; at < text.size(); ++at) {
        zab::member& added = made.members.emplace_back();
        added.id = server_id{static_cast<std::uint32_t>(text[at] - '0')};
        added.is_voter = !text.substr(at + 1).starts_with('o');
        added.address =
            fmt::format("h{}:1:2:{}", added.id.value, added.is_voter ? "participant" : "observer");
        at += added.is_voter ? 0 : 1;
    }
    return made;
}

/// Servers 1 to 7 run with the declared list and have caught up, unless they are named otherwise.
struct declared_change {
    bytes_view from;
    bytes_view to;
    std::uint32_t leader = 1;
    bytes_view down{};
    bytes_view behind{};
    bytes_view with_old_file{};

    /// Returns the members after each step, and the last obstacle.
    [[nodiscard]] bytes course() const {
        const auto file_of = [this](server_id id) {
            return seats(seats(with_old_file).is_voter(id) ? from : to);
        };
        replica::configured_members files{server_id{leader}, file_of(server_id{leader})};
        for (const zab::member& each : seats("1234567").members) {
            if (!seats(down).is_voter(each.id)) {
                files.learn(each.id, file_of(each.id));
            }
        }
        bytes told;
        for (zab::membership now = seats(from);;) {
            auto step = next_declared_step(files, now, server_id{leader}, [this](server_id id) {
                return !seats(behind).is_voter(id);
            });
            if (!step.next) {
                return told + (step.text.empty() ? "done" : "awaits " + step.text);
            }
            now = *step.next;
            for (const zab::member& each : now.members) {
                told += fmt::format("{}{}", each.id.value, each.is_voter ? "" : "o");
            }
            told += ' ';
        }
    }
};

bytes course_of(const declared_change& change) {
    return change.course();
}

replica::declared_step
step_with_equal_files(const zab::membership& from, const zab::membership& to) {
    replica::configured_members files{server_id{1}, to};
    for (const zab::member& each : to.members) {
        files.learn(each.id, to);
    }
    return next_declared_step(files, from, server_id{1}, [](server_id) { return true; });
}

} // namespace

TEST_CASE("declared members: each step changes one server", "[members]") {
    CHECK(course_of({"123", "123"}) == "done");
    CHECK(course_of({"1", "123"}) == "12 123 done");
    CHECK(course_of({"12345", "1"}) == "1234 123 12 1 done");
    CHECK(course_of({"123", "1234o"}) == "1234o done");
    CHECK(course_of({"1234o", "123o4"}) == "1234 123o4 done");
}

TEST_CASE("declared members: servers join before others leave", "[members]") {
    CHECK(course_of({"123", "456"}) == "1234 12345 123456 12456 1456 456 done");
    CHECK(course_of({.from = "123", .to = "124", .down = "4"}) == "awaits server 4 to connect");
    CHECK(course_of({.from = "123", .to = "124", .down = "34"}) == "awaits server 4 to connect");
    CHECK(course_of({.from = "123", .to = "124", .down = "3"}) == "1234 124 done");
}

TEST_CASE("declared members: a server joins only after it has caught up", "[members]") {
    CHECK(
        course_of({.from = "123", .to = "12345", .behind = "4"}) ==
        "1235 awaits server 4 to catch up"
    );
}

TEST_CASE("declared members: stopped voters leave first and the leader last", "[members]") {
    CHECK(
        course_of({.from = "12345", .to = "1", .leader = 5, .down = "2"}) == "1345 135 15 1 done"
    );
}

TEST_CASE("declared members: a running voter stays while a declared one is down", "[members]") {
    CHECK(course_of({.from = "12345", .to = "123", .down = "3"}) == "awaits server 3 to connect");
    CHECK(
        course_of({.from = "12345", .to = "123", .down = "35"}) == "1234 awaits server 3 to connect"
    );
    CHECK(
        course_of({.from = "12345", .to = "1236o", .down = "6"}) ==
        "1234 123 awaits server 6 to connect"
    );
}

TEST_CASE("declared members: a list without a ready majority changes nothing", "[members]") {
    CHECK(
        course_of({.from = "1", .to = "12345", .down = "345"}) ==
        "awaits servers 3, 4, 5 to connect"
    );
    CHECK(
        course_of({.from = "1", .to = "12345", .down = "3", .behind = "45"}) ==
        "awaits server 3 to connect, and for servers 4, 5 to catch up"
    );
    CHECK(
        course_of({.from = "123", .to = "2", .down = "3", .behind = "2"}) ==
        "awaits server 2 to catch up"
    );
}

TEST_CASE("declared members: the files of a majority decide", "[members]") {
    CHECK(
        course_of({.from = "123", .to = "1", .with_old_file = "23"}) ==
        "awaits servers 2, 3 to read the same server lines"
    );
    CHECK(course_of({.from = "12345", .to = "123", .with_old_file = "45"}) == "1234 123 done");
    CHECK(course_of({.from = "123", .to = "1", .with_old_file = "2"}) == "13 1 done");
    CHECK(course_of({.from = "12345", .to = "234", .with_old_file = "1"}).starts_with("1234 234 "));
}

TEST_CASE("declared members: equal files change ports and groups", "[members]") {
    zab::membership to = seats("123");
    for (zab::member& each : to.members) {
        each.address += ";0.0.0.0:2181";
    }
    CHECK(step_with_equal_files(seats("123"), to).next == to);
    for (zab::member& each : to.members) {
        each.group = each.id.value;
    }
    CHECK(step_with_equal_files(seats("1"), to).next == to);
    CHECK(step_with_equal_files(to, to).awaits == replica::awaited::nothing);
}

TEST_CASE("declared members: an address changes only if its server has it too", "[members]") {
    zab::membership moved = seats("123");
    moved.members.back().address = "elsewhere:1:2:participant";
    replica::configured_members files{server_id{1}, moved};
    files.learn(server_id{2}, moved);
    files.learn(server_id{3}, seats("123"));
    CHECK_FALSE(next_declared_step(files, seats("123"), server_id{1}, [](server_id) {
                    return true;
                }).next);
    CHECK(step_with_equal_files(seats("123"), moved).next == moved);
}

TEST_CASE("declared members: a standalone server gets its line with the first step", "[members]") {
    zab::membership standalone = seats("1");
    standalone.members.front().address.clear();
    CHECK(step_with_equal_files(standalone, seats("1")).next == seats("1"));
    CHECK(step_with_equal_files(standalone, seats("123")).next == seats("12"));
}
