#include "server/ports/net/sockets/client_listener.hpp"
#include "server/ports/net/sockets/io_shard.hpp"
#include "test/unit/net/network_fixture.hpp"

#include <catch2/catch.hpp>

#include <memory>

using namespace conclave;
using namespace conclave::test;

namespace {

/// Has a deadline until it was swept three times.
class short_lived_connection final : public net::timed_connection {
public:
    bool on_sweep(time_point) override { return ++sweep_count != 3; }

    int sweep_count = 0;
};

/// A shard and its event loop, on the thread of the test.
struct single_shard {
    net::asio::io_context loop;
    net::network_settings settings = on_any_port(0);
    net::network_counters counters;
    net::io_shard shard{loop, loop, settings.limits, counters, [](const net::asio::ip::address&) {
                        }};
};

} // namespace

TEST_CASE("io shard: a connection of any protocol is swept while it has a deadline", "[net]") {
    single_shard one;
    const auto connection = std::make_shared<short_lived_connection>();
    one.shard.watch_deadline_of(connection);
    one.loop.run();
    CHECK(connection->sweep_count == 3);
    CHECK(connection.use_count() == 1);
}

TEST_CASE("client listener: an accepted socket may become a connection of any protocol", "[net]") {
    single_shard one;
    bool is_greeted = false;
    const auto greet = [&](net::stream_socket socket, const net::tcp::endpoint&, net::io_shard&) {
        net::error_code failed;
        CHECK(socket.write_some("hello", failed) == 5);
        is_greeted = true;
    };
    net::client_listener listener{one.settings, {&one.shard}, one.counters, nullptr, greet};
    listener.start();
    posix_client client{listener.local_endpoints().front().port()};
    while (!is_greeted) {
        one.loop.run_one();
    }
    CHECK(client.receive_to_end() == "hello");
}
