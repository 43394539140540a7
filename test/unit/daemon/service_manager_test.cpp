#include "server/daemon/service_manager.hpp"

#include <catch2/catch.hpp>

using conclave::start_report;
using enum start_report::state;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::steady_clock::time_point start{};

} // namespace

TEST_CASE("start report: the start is complete once when the server serves") {
    start_report report;
    CHECK(report.update(waiting, start).empty());
    CHECK(report.update(waiting, start + 59s).empty());
    CHECK(report.update(serving, start + 59s) == "READY=1\n");
    CHECK_THAT(report.update(waiting, start + 60s), !Catch::Contains("READY"));
    CHECK(report.update(serving, start + 61s).empty());
}

TEST_CASE("start report: a minute without a leader completes the start but catching up never does"
) {
    start_report report;
    CHECK(report.update(catching_up, start).empty());
    CHECK(report.update(catching_up, start + 1h).empty());
    CHECK_THAT(report.update(waiting, start + 1h), !Catch::Contains("READY"));
    CHECK_THAT(report.update(catching_up, start + 1h + 59s), !Catch::Contains("READY"));
    CHECK_THAT(report.update(waiting, start + 2h), !Catch::Contains("READY"));
    CHECK(report.update(waiting, start + 2h + 1s) == "READY=1\n");
}

TEST_CASE("status line: a new state is sent at once and new details after an interval") {
    conclave::status_line line;
    CHECK(line.update("serving", start) == "STATUS=serving\n");
    CHECK(line.update("serving; degraded", start + 2s).empty());
    CHECK(line.update("serving; degraded", start + 3s) == "STATUS=serving; degraded\n");
    CHECK(line.update("not serving\nREADY=1", start + 3s) == "STATUS=not serving\n");
    CHECK(line.update("not serving", start + 1h).empty());
}
