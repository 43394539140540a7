#include "server/ports/net/zookeeper/delivery_writer.hpp"
#include "test/unit/net/network_fixture.hpp"

#include <catch2/catch.hpp>

#include <deque>

using namespace conclave;
using namespace conclave::test;

TEST_CASE("delivery writer: one batch reaches many clients whole and in order", "[net]") {
    using next_step = net::delivery::next_step;
    constexpr std::size_t client_count = 6;
    net::network_settings settings = on_any_port(GENERATE(0, 2));
    settings.uses_io_uring = GENERATE(true, false);
    network_fixture server{settings};
    server.start();
    std::deque<posix_client> clients;
    while (clients.size() < client_count) {
        clients.emplace_back(server.port());
    }
    REQUIRE(server.core.await([](const auto& seen) { return seen.connects == client_count; }));

    // The large frame exceeds what a socket takes at once.
    const bytes middle(GENERATE(std::size_t{10}, std::size_t{8} << 20U), 'x');
    const bytes rest = framed(middle) + framed("last");
    const bytes whole = framed("first") + rest;
    server.on_core([&] {
        for (const net::connection_pointer& each : server.core.clients) {
            server.core.deliver(each, framed("first"), next_step::none);
        }
        for (const net::connection_pointer& each : server.core.clients) {
            server.core.deliver(each, rest, next_step::close);
        }
    });
    for (posix_client& each : clients) {
        const bool is_whole = each.receive_to_end() == whole;
        CHECK(is_whole);
    }
}
