#include "server/tools/maintenance/child_process.hpp"
#include "server/tools/maintenance/progress.hpp"

#include <catch2/catch.hpp>

#include <csignal>
#include <stdexcept>
#include <unistd.h>

using namespace conclave;
using namespace conclave::maintenance;
using Catch::Matchers::Contains;

TEST_CASE("child process: the result of the work is returned", "[child]") {
    const bytes large(300000, 'x'); // more than a pipe holds
    const auto answer = run_in_child([&] { return large; });
    REQUIRE(answer);
    CHECK(*answer == large);
}

TEST_CASE("child process: the error names the exception or the signal", "[child]") {
    const auto thrown = run_in_child([]() -> bytes { throw std::runtime_error{"it is rotten"}; });
    REQUIRE_FALSE(thrown);
    CHECK(thrown.error().text == "it is rotten");
    const auto killed = run_in_child([]() -> bytes {
        ::raise(SIGKILL);
        return {};
    });
    REQUIRE_FALSE(killed);
    CHECK_THAT(killed.error().text, Contains("signal 9"));
    CHECK_FALSE(killed.error().has_crashed);
}

TEST_CASE("child process: an interruption ends one that would never answer", "[maintenance]") {
    // An interruption lasts, so it gets a process of its own.
    const auto outcome = run_in_child([] {
        progress::current().interrupt();
        return run_in_child([] { return std::to_string(::pause()); }).error().text;
    });
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().text == interruption{}.what());
}
