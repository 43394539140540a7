#include "server/ports/admin/facts/watch_text.hpp"

#include <catch2/catch.hpp>

namespace watch_text_test {

using namespace conclave;
using namespace conclave::admin;

namespace {

const std::vector<watched_path> example{
    {"/a", session_id{1}}, {"/a", session_id{2}}, {"/b", session_id{1}}};

} // namespace

TEST_CASE("watch text: wchs counts sessions and paths and pairs", "[admin]") {
    CHECK(wchs_text(example) == "2 connections watching 2 paths\nTotal watches:3\n");
    CHECK(wchs_text({}) == "0 connections watching 0 paths\nTotal watches:0\n");
}

TEST_CASE("watch text: wchc lists by session", "[admin]") {
    CHECK(wchc_text(example) == "0x1\n\t/a\n\t/b\n0x2\n\t/a\n\n");
    CHECK(wchc_text({}) == "\n");
}

TEST_CASE("watch text: wchp lists by path", "[admin]") {
    CHECK(wchp_text(example) == "/a\n\t0x1\n\t0x2\n/b\n\t0x1\n\n");
    CHECK(wchp_text({}) == "\n");
}

TEST_CASE("watch text: a watched path cannot forge a line", "[admin]") {
    // As in ZooKeeper, any bytes can be watched, whether or not a node could have that path.
    std::vector<watched_path> forged{example.front()};
    forged.front().path = "/a\n0x7\x1b";
    CHECK(wchc_text(forged) == "0x1\n\t/a\\x0a0x7\\x1b\n\n");
    CHECK(wchp_text(forged) == "/a\\x0a0x7\\x1b\n\t0x1\n\n");
}

} // namespace watch_text_test
