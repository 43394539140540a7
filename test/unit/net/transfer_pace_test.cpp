#include "server/ports/net/sockets/transfer_pace.hpp"

#include <catch2/catch.hpp>

namespace conclave::transfer_pace_test {

using net::transfer_pace;
using std::chrono::milliseconds;

struct paced_link {
    /// @return the bytes that it has moved
    std::size_t transfer(milliseconds takes, std::size_t backlog = std::size_t{1} << 30U) {
        const std::size_t size = std::min(pace.begin(now), backlog);
        pace.end(size, now += takes);
        return size;
    }

    transfer_pace pace;
    transfer_pace::clock::time_point now;
};

TEST_CASE("transfer pace: a backlog gets 64 KiB a millisecond within bounds", "[net][peer]") {
    const auto [batch_ms, size_kib] =
        GENERATE(table<int, std::size_t>({{0, 64}, {1, 64}, {10, 640}, {64, 4096}, {900, 4096}}));
    paced_link link;
    link.transfer(milliseconds{batch_ms});
    link.transfer(milliseconds{batch_ms});
    CHECK(link.transfer(milliseconds{batch_ms}) == size_kib * 1024);
}

TEST_CASE("transfer pace: the time without a backlog does not count", "[net][peer]") {
    paced_link link;
    link.transfer(milliseconds{10});
    link.transfer(milliseconds{10});
    link.transfer(milliseconds{10}, 100);
    CHECK(link.transfer(milliseconds{100}) == transfer_pace::size_min);
    CHECK(link.transfer(milliseconds{1}) == transfer_pace::size_min);
}

} // namespace conclave::transfer_pace_test
