#include "server/ports/admin/api/lock_queue.hpp"

#include <catch2/catch.hpp>

using namespace conclave;
using namespace conclave::admin;

namespace {

std::vector<zookeeper::child_copy> children(std::initializer_list<const char*> names) {
    std::vector<zookeeper::child_copy> made;
    for (const char* const name : names) {
        made.push_back({name, {}});
    }
    return made;
}

std::vector<bytes> names(const std::vector<contender>& of) {
    std::vector<bytes> listed;
    for (const contender& each : of) {
        listed.push_back(each.name);
    }
    return listed;
}

} // namespace

TEST_CASE("lock queue: the number stands in the last ten characters", "[admin][locks]") {
    CHECK(sequence_of("lock-0000000007") == 7);
    CHECK(sequence_of("0000000012") == 12);
    CHECK(sequence_of("x2147483647") == 2147483647);
    CHECK(sequence_of("lock-2147483647") == 2147483647);
    CHECK(sequence_of("lock--2147483648") == 2147483648);
    CHECK(sequence_of("x__lock__-2147483647") == 2147483649);
    CHECK(sequence_of("lock--0000000007") == 7);
    CHECK(sequence_of("lock-000000007") == std::nullopt);
    CHECK(sequence_of("lock-00000x0007") == std::nullopt);
    CHECK(sequence_of("") == std::nullopt);
}

TEST_CASE("lock queue: the lowest number holds, whatever stands before it", "[admin][locks]") {
    const lock_queue queue =
        queue_of(children({"b-lock-0000000003", "z-lock-0000000001", "config", "a-lock-0000000002"})
        );
    CHECK(names(queue.holders) == std::vector<bytes>{"z-lock-0000000001"});
    CHECK(names(queue.waiters) == std::vector<bytes>{"a-lock-0000000002", "b-lock-0000000003"});
}

TEST_CASE("lock queue: readers in front hold together", "[admin][locks]") {
    const lock_queue queue = queue_of(children(
        {"x__READ__0000000001",
         "y__rlock__0000000002",
         "z__WRIT__0000000003",
         "w__READ__0000000004"}
    ));
    CHECK(
        names(queue.holders) == std::vector<bytes>{"x__READ__0000000001", "y__rlock__0000000002"}
    );
    CHECK(names(queue.waiters) == std::vector<bytes>{"z__WRIT__0000000003", "w__READ__0000000004"});
    const lock_queue written = queue_of(children({"a__WRIT__0000000001", "b__READ__0000000002"}));
    CHECK(written.holders.size() == 1);
}

TEST_CASE("lock queue: a recipe that ignores the holder holds too", "[admin][locks]") {
    const lock_queue queue = queue_of(children(
        {"_c_2719f9ec-0000-4000-8000-00000000000a-lock-0000000001",
         "_c_2719f9ec-0000-4000-8000-00000000000b-latch-0000000002",
         "_c_2719f9ec-0000-4000-8000-00000000000c-latch-0000000003",
         "_c_2719f9ec-0000-4000-8000-0000c0c1a7e0-__WRIT__0000000004"}
    ));
    REQUIRE(queue.holders.size() == 2);
    CHECK(queue.holders.back().number == 2);
    CHECK(queue.waiters.size() == 2);
}

TEST_CASE("lock queue: locks are told apart from groups by their names", "[admin][locks]") {
    CHECK(looks_like_lock("/a", "_c_2719f9ec-0000-4000-8000-00000000000a-lock-0000000000"));
    CHECK(looks_like_lock("/a", "0123456789abcdef__lock__0000000000"));
    CHECK(looks_like_lock("/a", "x-72057594037927936-0000000000"));
    CHECK(looks_like_lock("/locks/deploy", "0000000000"));
    CHECK(looks_like_lock("/app/Election", "node-0000000000"));
    CHECK_FALSE(looks_like_lock("/workers", "host-1-0000000000"));
    CHECK_FALSE(looks_like_lock("/workers", "index-0000000000"));
}

TEST_CASE("lock queue: data is an identifier if it is one line of text", "[admin][locks]") {
    CHECK(identifier_in(bytes{"deploy-host-1"}) == "deploy-host-1");
    CHECK(identifier_in(bytes{"two\nlines"}) == std::nullopt);
    CHECK(identifier_in(bytes{"\xff\xfe"}) == std::nullopt);
    CHECK(identifier_in(bytes{}) == std::nullopt);
    CHECK(identifier_in(std::nullopt) == std::nullopt);
    CHECK(identifier_in(bytes(100, 'x')) == bytes(80, 'x') + "...");
    CHECK(identifier_in(bytes(79, 'x') + "\xc3\xa9") == bytes(79, 'x') + "...");
}

TEST_CASE("lock finder: ephemeral contenders are gathered by their parent", "[admin][locks]") {
    lock_finder finder;
    finder.add(session_id{1}, "/locks/a/x-0000000005");
    finder.add(session_id{2}, "/locks/a/y-0000000004");
    finder.add(session_id{2}, "/servers/host-1");
    finder.add(session_id{3}, "/0000000001");
    REQUIRE(finder.found().size() == 2);
    const lock_finder::lock& lock = finder.found().at("/locks/a");
    CHECK(lock.contender_count == 2);
    CHECK(lock.holder == "y-0000000004");
    CHECK(lock.session == session_id{2});
    CHECK(finder.found().contains("/"));
}

TEST_CASE("lock finder: it remembers so many and no more", "[admin][locks]") {
    lock_finder finder;
    for (std::size_t number = 0; number <= lock_finder::lock_count_max; ++number) {
        finder.add(session_id{1}, "/l" + std::to_string(number) + "/x-0000000001");
    }
    CHECK(finder.is_truncated());
    CHECK(finder.found().size() == lock_finder::lock_count_max);
}
