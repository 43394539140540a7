#include "server/ports/net/sockets/send_ring.hpp"
#include "test/unit/net/socket_pair.hpp"

#include <catch2/catch.hpp>

#include <string>
#include <vector>

using namespace conclave;
using namespace conclave::test;

namespace {

/// Containers often forbid io_uring. The tests of connections cover the way without it.
bool is_ring_forbidden(const net::send_ring& ring) {
    if (!ring.is_available()) {
        WARN("this kernel does not allow io_uring");
    }
    return !ring.is_available();
}

} // namespace

TEST_CASE("send ring: a ring that is not wanted sends nothing", "[net]") {
    net::send_ring ring{false};
    const socket_pair pair;
    std::vector<net::send_ring::message> messages{{pair.near(), "hello"}};
    ring.send(messages);
    CHECK_FALSE(ring.is_available());
    CHECK(messages.front().sent_size == 0);
    CHECK(pair.receive_at_far().empty());
}

TEST_CASE("send ring: each socket gets its own message", "[net]") {
    net::send_ring ring{true};
    if (is_ring_forbidden(ring)) {
        return;
    }
    const auto count = GENERATE(as<std::size_t>{}, 1, 127, 128, 129, 300); // the ring holds 128
    const std::vector<socket_pair> pairs(count);
    std::vector<bytes> texts(count);
    std::vector<net::send_ring::message> messages;
    for (std::size_t index = 0; index < count; ++index) {
        texts[index] = std::to_string(index);
        messages.push_back({pairs[index].near(), texts[index]});
    }
    ring.send(messages);
    for (std::size_t index = 0; index < count; ++index) {
        REQUIRE(messages[index].sent_size == texts[index].size());
        REQUIRE(pairs[index].receive_at_far() == texts[index]);
    }
}

TEST_CASE("send ring: full and broken sockets hold back no other one", "[net]") {
    net::send_ring ring{true};
    if (is_ring_forbidden(ring)) {
        return;
    }
    socket_pair full;
    socket_pair broken;
    socket_pair too_small;
    socket_pair healthy;
    full.fill_near();
    broken.close_far();
    const bytes large(std::size_t{16} << 20U, 'y');
    std::vector<net::send_ring::message> messages{
        {full.near(), "late"},
        {broken.near(), "lost"},
        {-1, "lost"},
        {too_small.near(), large},
        {healthy.near(), "hello"}};
    ring.send(messages);
    CHECK(messages[0].sent_size == 0);
    CHECK(messages[1].sent_size == 0);
    CHECK(messages[2].sent_size == 0);
    CHECK(messages[3].sent_size < large.size());
    CHECK(messages[3].sent_size == too_small.receive_at_far().size());
    CHECK(healthy.receive_at_far() == "hello");

    // The kernel has kept no request that it could carry out now that there is room.
    CHECK_FALSE(full.receive_at_far().ends_with("late"));
    CHECK(full.receive_at_far().empty());
    CHECK(too_small.receive_at_far().empty());
    CHECK(ring.is_available());
}
