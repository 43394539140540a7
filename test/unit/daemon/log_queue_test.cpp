#include "server/daemon/log_queue.hpp"

#include <catch2/catch.hpp>

#include <future>

namespace conclave::log_queue_test {

using namespace std::chrono_literals;

/// An output that blocks at the line "stall", and loses the line "fail".
struct fake_output {
    log_queue::settings settings(std::size_t size_max, std::chrono::milliseconds wait_budget) {
        const auto write = [this](log_level, std::string_view line) {
            if (line == "stall") {
                is_stalled.set_value();
                may_continue.get_future().wait();
            } else if (line != "fail") {
                text += line;
            }
            return line != "fail";
        };
        return {
            write,
            [](std::uint64_t count) { return fmt::format("[{}]", count); },
            size_max,
            wait_budget};
    }

    std::promise<void> is_stalled;
    std::promise<void> may_continue;
    std::string text;
};

TEST_CASE("log queue: a stalled output blocks no caller and gets the newest lines", "[log]") {
    fake_output output;
    log_queue queue{output.settings(3, GENERATE(0ms, 5ms))};
    queue.push(log_level::info, "stall");
    output.is_stalled.get_future().wait();
    for (const char* line : {"a", "b", "c", "d", "e"}) {
        queue.push(log_level::info, line);
    }
    queue.flush(1ms, log_queue::clock::now() + 1h);
    queue.flush(1h, log_queue::clock::now());
    output.may_continue.set_value();
    queue.await_room();
    queue.flush(1h, log_queue::clock::now() + 1h);
    CHECK(output.text == "[2]cde");
}

TEST_CASE("log queue: within the budget a line is written or counted when push returns", "[log]") {
    fake_output output;
    log_queue queue{output.settings(3, 1h)};
    for (const char* line : {"longer than the queue", "fail", "b"}) {
        queue.push(log_level::info, line);
    }
    CHECK(output.text == "longer than the queue[1]b");
}

} // namespace conclave::log_queue_test
