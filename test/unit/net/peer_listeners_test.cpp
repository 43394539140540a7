#include "server/ports/net/peers/peer_listeners.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/net/peer_fixture.hpp"

#include <catch2/catch.hpp>

#include <memory>
#include <string>

using namespace conclave;
using namespace conclave::test;
using namespace std::chrono_literals;

namespace {

/// Listening sockets alone, and who has connected to them.
class listening {
public:
    explicit listening(event_loop& loop, std::uint32_t attempt_count_max = 3) : loop_(loop) {
        net::peer_network_settings settings;
        settings.listen_attempt_count_max = attempt_count_max;
        settings.limits.listen_pause = 5ms;
        settings.limits.listen_warning_delay = 20ms;
        sockets = std::make_shared<net::peer_listeners>(
            loop.context,
            settings,
            [this](const net::tcp_socket&, const net::tcp::endpoint&) { ++accepted; }
        );
    }

    ~listening() { sockets->stop(); }

    listening(const listening&) = delete;
    listening& operator=(const listening&) = delete;

    [[nodiscard]] bool takes_connections_at(const char* host, std::uint16_t port) {
        const int before = accepted;
        net::tcp_socket client{loop_.context};
        boost::system::error_code failed;
        client.connect({boost::asio::ip::make_address(host), port}, failed);
        return !failed && loop_.await([&] { return accepted > before; });
    }

    std::shared_ptr<net::peer_listeners> sockets;
    int accepted = 0;

private:
    event_loop& loop_;
};

/// Somebody else's socket.
class foreign_port {
public:
    explicit foreign_port(event_loop& loop)
        : acceptor_(loop.context, {boost::asio::ip::address_v4::loopback(), 0}) {}

    [[nodiscard]] std::uint16_t number() const { return acceptor_.local_endpoint().port(); }

    void free() { acceptor_.close(); }

private:
    net::tcp_acceptor acceptor_;
};

} // namespace

TEST_CASE("peer listeners: an unknown name is waited for", "[net][peer]") {
    event_loop loop;
    const log_capture captured;
    listening server{loop, 1};
    server.sockets->set({{"no-such-host.invalid", 1}});
    REQUIRE(loop.await([&] { return captured.count("to this one yet: cannot listen on") >= 2; }));
    CHECK(captured.count("not listening for servers yet") == 1);
    CHECK_THAT(
        server.sockets->trouble(),
        Catch::Contains("cannot listen on no-such-host.invalid:1: the name is not known")
    );
}

TEST_CASE("peer listeners: an address of another machine is waited for", "[net][peer]") {
    event_loop loop;
    const log_capture captured;
    listening server{loop, 1};
    const std::uint16_t port = port_without_listener(loop);
    server.sockets->set({{"192.0.2.1", port}}); // RFC 5737: nobody's
    REQUIRE(loop.await([&] { return captured.count("other servers cannot connect") != 0; }));
    CHECK_THAT(server.sockets->trouble(), Catch::Contains("quorumListenOnAllIPs=true"));

    server.sockets->set({{"192.0.2.1", port}, {"127.0.0.1", port}});
    CHECK(server.sockets->trouble().empty()); // one of several is enough
    CHECK(server.takes_connections_at("127.0.0.1", port));
}

TEST_CASE("peer listeners: a port that is taken is tried again", "[net][peer]") {
    event_loop loop;
    const log_capture captured;
    foreign_port taken{loop};
    const std::uint16_t port = taken.number();
    listening server{loop, 0};
    server.sockets->set({{"127.0.0.1", port}});
    REQUIRE(loop.await([&] { return captured.count("other servers cannot connect") != 0; }));
    taken.free();
    REQUIRE(loop.await([&] { return server.sockets->trouble().empty(); }));
    CHECK(server.takes_connections_at("127.0.0.1", port));
}

TEST_CASE("peer listeners: a port that stays taken ends the server", "[net][peer]") {
    event_loop loop;
    const foreign_port taken{loop};
    const std::string expected =
        "cannot listen for other servers on 127.0.0.1:" + std::to_string(taken.number()) +
        ": Address already in use";
    SECTION("at once if one attempt is allowed") {
        listening server{loop, 1};
        CHECK_THROWS_WITH(
            server.sockets->set({{"127.0.0.1", taken.number()}}), Catch::StartsWith(expected)
        );
    }
    SECTION("later if several are") {
        listening server{loop, 3};
        server.sockets->set({{"127.0.0.1", taken.number()}});
        CHECK_THROWS_WITH(
            loop.await([] { return false; }), Catch::StartsWith(expected + " (attempts: 3)")
        );
    }
    SECTION("but not one that listens elsewhere") {
        const log_capture captured;
        listening server{loop, 1};
        const std::uint16_t port = port_without_listener(loop);
        server.sockets->set({{"127.0.0.1", port}});
        server.sockets->set({{"127.0.0.1", taken.number()}});
        REQUIRE(loop.await([&] { return captured.count("other servers cannot connect") >= 2; }));
        CHECK(server.takes_connections_at("127.0.0.1", port)); // until the new one can be had
    }
}

TEST_CASE("peer listeners: a socket for all addresses serves each of them", "[net][peer]") {
    event_loop loop;
    const log_capture captured;
    listening server{loop, 1};
    const std::uint16_t port = port_without_listener(loop);
    const std::string all = GENERATE("0.0.0.0", "::");
    server.sockets->set({{all, port}});
    CHECK(server.takes_connections_at("127.0.0.1", port));

    server.sockets->set({{"127.0.0.1", port}, {"no-such-host.invalid", port}});
    CHECK(server.sockets->trouble().empty());
    CHECK(server.sockets->local_endpoints().size() == 1);
    CHECK(captured.count("listening for servers") == 1);
}

TEST_CASE("peer listeners: a socket for one address makes room for all", "[net][peer]") {
    event_loop loop;
    listening server{loop, 1};
    const std::uint16_t port = port_without_listener(loop);
    server.sockets->set({{"127.0.0.2", port}});
    CHECK_FALSE(server.takes_connections_at("127.0.0.1", port));
    server.sockets->set({{GENERATE("0.0.0.0", "::"), port}});
    CHECK(server.takes_connections_at("127.0.0.1", port));
    CHECK(server.sockets->local_endpoints().size() == 1);
}

TEST_CASE("peer listeners: a name to listen on holds nobody up", "[net][peer]") {
    event_loop loop;
    peer_server server{loop, 1};
    server.start();
    const std::uint16_t before = server.port();
    const std::uint16_t forgotten = port_without_listener(loop);
    const std::uint16_t after = port_without_listener(loop);

    server.network->set_listeners({{"localhost", forgotten}});
    server.network->set_listeners({{"localhost", after}});
    CHECK(server.port() == before); // nobody has waited for the name

    REQUIRE(loop.await([&] { return server.port() != before; }));
    for (const net::tcp::endpoint& each : server.network->local_endpoints()) {
        CHECK(each.port() == after);
    }
    server.network->set_listeners({{"127.0.0.1", before}});
    CHECK(server.port() == before);
}

TEST_CASE("peer listeners: nothing is opened after the end", "[net][peer]") {
    event_loop loop;
    listening server{loop, 1};
    server.sockets->set({{"localhost", port_without_listener(loop)}});
    server.sockets->stop();
    loop.context.restart();
    loop.context.run(); // until the name has been resolved
    CHECK(server.sockets->local_endpoints().empty());
}
