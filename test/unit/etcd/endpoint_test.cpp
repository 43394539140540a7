#include "server/ports/etcd/endpoint.hpp"
#include "server/ports/net/sockets/event_loops.hpp"
#include "test/support/containment_capture.hpp"
#include "test/support/log_capture.hpp"
#include "test/unit/etcd/h2_client.hpp"
#include "test/unit/net/posix_client.hpp"

#include <boost/asio/post.hpp>
#include <catch2/catch.hpp>

#include <array>
#include <functional>

using namespace conclave;
using namespace conclave::test;

namespace {

/// Answers each call with its own request, after the batch, unless told otherwise.
class echoing_replica final : public etcd::call_port {
public:
    [[nodiscard]] bool wants_call(const kv::call& what) const override {
        return is_willing || kv::is_stream(what.what);
    }

    [[nodiscard]] bool wants_message(kv::call_id /*from*/) const override { return true; }

    std::size_t begin(std::span<const kv::call> calls) override {
        std::size_t count = 0;
        for (; count < calls.size() && wants_call(calls[count]); ++count) {
            const kv::call& each = calls[count];
            begun.push_back(each.id);
            if (is_answering && !kv::is_stream(each.what)) {
                answers.push_back({each.id, bytes{each.request}, nullptr, kv::error::none});
            }
        }
        return count;
    }

    void on_message(kv::call_id from, bytes_view message) override {
        answers.push_back({from, bytes{message}, nullptr, std::nullopt});
    }

    void on_sent(kv::call_id /*of*/, std::size_t size) override { sent_size += size; }

    void on_gone(kv::call_id gone) override { given_up.push_back(gone); }

    void on_closed(std::uint32_t /*connection*/) override {}

    [[nodiscard]] std::shared_ptr<const bytes> metrics(std::uint32_t /*connection*/) override {
        if (!has_metrics) {
            throw std::length_error{"too many metrics"};
        }
        return std::make_shared<const bytes>("page");
    }

    bool is_willing = true;
    bool is_answering = true;
    bool has_metrics = true;
    std::vector<kv::call_id> begun;
    std::vector<kv::call_id> given_up;
    std::vector<kv::call_output> answers;
    std::size_t sent_size = 0;
};

net::network_settings on_any_port() {
    net::network_settings made;
    made.listeners = {{"127.0.0.1", 0}};
    made.limits.sweep_interval = std::chrono::milliseconds{5};
    return made;
}

/// The port with sockets; the test's thread is the core's.
class port_fixture {
public:
    explicit port_fixture(std::size_t io_threads, const net::common_limits& common = {})
        : loops(io_threads)
        , shard(
              loops.io(0),
              loops.core(),
              network.limits,
              counters,
              [](const net::asio::ip::address&) {},
              net::common_budgets{common}
          ) {
        loops.start_io_threads();
        port.start();
    }

    ~port_fixture() { loops.stop_io_threads(); }

    port_fixture(const port_fixture&) = delete;
    port_fixture& operator=(const port_fixture&) = delete;

    [[nodiscard]] std::uint16_t number() const { return port.local_endpoints().front().port(); }

    /// One batch of the core.
    void step() {
        loops.core().restart();
        loops.core().run_for(std::chrono::milliseconds{1});
        port.deliver(std::exchange(replica.answers, {}));
    }

    /// False if it takes too long.
    template <class Condition>
    [[nodiscard]] bool await(Condition holds) {
        const auto end = std::chrono::steady_clock::now() + std::chrono::seconds{60};
        while (!holds()) {
            if (std::chrono::steady_clock::now() > end) {
                return false;
            }
            step();
        }
        return true;
    }

    echoing_replica replica;
    net::event_loops loops;
    net::network_settings network = on_any_port();
    net::network_counters counters;
    net::io_shard shard;
    etcd::endpoint port{
        {network, {}},
        {&shard},
        loops.core(),
        std::bind_front(&net::event_loops::tls, &loops),
        replica};
};

/// An etcd client with a socket.
class socket_client {
public:
    explicit socket_client(std::uint16_t port) : socket(port) {}

    /// Sends and receives what there is.
    void step() {
        socket.send(protocol.take_output());
        std::array<char, 65'536> buffer{};
        const ssize_t size =
            ::recv(socket.descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        is_closed = is_closed || size == 0;
        if (size > 0) {
            has_received = true;
            protocol.receive({buffer.data(), static_cast<std::size_t>(size)});
        }
    }

    [[nodiscard]] bool has_answer(std::uint32_t stream) {
        step();
        return protocol.answer_to(stream).is_closed;
    }

    posix_client socket;
    h2_client protocol;
    bool is_closed = false;
    bool has_received = false;
};

} // namespace

TEST_CASE("etcd port: a call is answered with and without network threads", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(put, as_message("key"));
    REQUIRE(server.await([&] { return client.has_answer(stream); }));
    CHECK(client.protocol.answer_to(stream).body == as_message("key"));
}

TEST_CASE(
    "etcd port: the replica learns what a watch has sent and that its client left", "[etcd]"
) {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    {
        socket_client client{server.number()};
        client.protocol.call(watch, as_message("12345"), {}, false);
        CHECK(server.await([&] {
            client.step();
            return server.replica.sent_size == 5;
        }));
    }
    CHECK(server.await([&] { return server.port.connection_count() == 0; }));
    CHECK(server.replica.given_up == server.replica.begun);
}

TEST_CASE("etcd port: streams that carry nothing count as stalled", "[etcd]") {
    net::common_limits common;
    common.requests.stalled_size_max = 0;
    port_fixture server{0, common};
    const log_capture captured;
    std::array clients{socket_client{server.number()}, socket_client{server.number()}};
    for (socket_client& each : clients) {
        for (int count = 0; count < 20; ++count) {
            each.protocol.call(watch, {}, {}, false);
        }
        each.step();
    }
    REQUIRE(server.await([&] { return server.replica.given_up.size() == 20; }));
    CHECK(captured.await("unfinished requests of all clients take too much memory"));
}

TEST_CASE("etcd port: calls wait while the replica wants none", "[etcd]") {
    port_fixture server{0};
    server.replica.is_willing = false;
    socket_client client{server.number()};
    const std::uint32_t waiting = client.protocol.call(put, as_message("key"));
    // The server answers this by itself, so it has read the call before it.
    const std::uint32_t check =
        client.protocol.call("/grpc.health.v1.Health/Check", as_message(""));
    REQUIRE(server.await([&] { return client.has_answer(check); }));
    CHECK(server.replica.begun.empty());
    server.replica.is_willing = true;
    CHECK(server.await([&] { return client.has_answer(waiting); }));
}

TEST_CASE("etcd port: the messages of a stream do not wait for calls", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.is_willing = false;
    socket_client client{server.number()};
    const std::uint32_t waiting = client.protocol.call(put, as_message("key"));
    client.protocol.call(watch, as_message("echo"), {}, false);
    client.step();
    CHECK(server.await([&] { return server.replica.sent_size != 0; }));
    CHECK_FALSE(client.has_answer(waiting));
}

TEST_CASE("etcd port: calls are given up at once while the replica wants none", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.is_answering = false;
    socket_client client{server.number()};
    const auto await_read = [&] {
        const std::uint32_t check =
            client.protocol.call("/grpc.health.v1.Health/Check", as_message(""));
        REQUIRE(server.await([&] { return client.has_answer(check); }));
    };
    const std::uint32_t begun = client.protocol.call(put, as_message("a"));
    await_read();
    REQUIRE(server.await([&] { return !server.replica.begun.empty(); }));
    server.replica.is_willing = false;
    const std::uint32_t waiting = client.protocol.call(put, as_message("b"));
    await_read();
    client.protocol.reset(waiting);
    await_read();
    client.protocol.reset(begun);
    await_read();
    CHECK(server.await([&] { return server.replica.given_up == server.replica.begun; }));
    server.replica.is_willing = true;
    server.step();
    CHECK(server.replica.begun.size() == 1);
}

TEST_CASE("etcd port: the replica learns that a large answer has left", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(put, as_message(bytes(5'000, 'x')));
    CHECK(server.await([&] {
        return client.has_answer(stream) && server.replica.sent_size == 5'000;
    }));
}

TEST_CASE("etcd port: a client that pauses its reading keeps its connection", "[etcd]") {
    port_fixture server{0};
    server.network.limits.stall_timeout = std::chrono::milliseconds{1};
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(watch, {}, {}, false);
    client.step();
    REQUIRE(server.await([&] { return !server.replica.begun.empty(); }));
    const bytes event(std::size_t{16} << 20U, 'e'); // more than the sockets hold
    server.replica.answers.push_back({server.replica.begun.front(), event, nullptr, std::nullopt});
    for (int count = 0; count < 200; ++count) {
        server.step();
    }
    REQUIRE(server.replica.given_up.empty());
    CHECK(server.await([&] {
        client.step();
        return client.protocol.answer_to(stream).body.size() > event.size();
    }));
}

TEST_CASE("etcd port: a client that ends its side first gets its answer", "[etcd]") {
    port_fixture server{0};
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(put, as_message("key"));
    client.step();
    client.socket.end_sending();
    const auto has_answer = [&] {
        std::array<char, 4'096> buffer{};
        const ssize_t size =
            ::recv(client.socket.descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        client.protocol.receive(
            {buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))}
        );
        return client.protocol.answer_to(stream).is_closed;
    };
    CHECK(server.await(has_answer));
    CHECK(server.await([&] { return server.port.connection_count() == 0; }));
}

TEST_CASE("etcd port: a stop waits for answers and then closes connections", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.is_answering = false;
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(put, as_message("key"));
    REQUIRE(server.await([&] {
        client.step();
        return !server.replica.begun.empty();
    }));
    bool is_stopped = false;
    server.port.stop(std::chrono::seconds{60}, [&] { is_stopped = true; });
    REQUIRE(server.await([&] {
        client.step();
        return client.protocol.is_told_to_leave();
    }));
    CHECK_FALSE(is_stopped);
    server.replica.answers.push_back(
        {server.replica.begun.front(), "done", nullptr, kv::error::none}
    );
    CHECK(server.await([&] { return client.has_answer(stream); }));
    CHECK(server.await([&] {
        client.step();
        return client.is_closed;
    }));
    client.socket.close();
    CHECK(server.await([&] { return is_stopped; }));
}

TEST_CASE("etcd port: a stop cuts off clients that wait for too long", "[etcd]") {
    port_fixture server{0};
    server.replica.is_answering = false;
    socket_client client{server.number()};
    client.protocol.call(put, as_message("key"));
    REQUIRE(server.await([&] {
        client.step();
        return !server.replica.begun.empty();
    }));
    bool is_stopped = false;
    server.port.stop(std::chrono::milliseconds{1}, [&] { is_stopped = true; });
    CHECK(server.await([&] { return is_stopped; }));
    CHECK(server.replica.given_up == server.replica.begun);
}

TEST_CASE("etcd port: the metrics are served to HTTP/1.1", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    posix_client client{server.number()};
    client.send("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n");
    bytes answer;
    CHECK(server.await([&] {
        std::array<char, 4'096> buffer{};
        const ssize_t size =
            ::recv(client.descriptor(), buffer.data(), buffer.size(), MSG_DONTWAIT);
        answer.append(buffer.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
        return answer.ends_with("page");
    }));
    CHECK(answer.starts_with("HTTP/1.1 200 OK\r\n"));
}

TEST_CASE("etcd port: an exception while metrics are made ends one connection", "[etcd]") {
    const containment_capture contained;
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.has_metrics = false;
    socket_client other{server.number()};
    posix_client failing{server.number()};
    failing.send("GET /metrics HTTP/1.0\r\n\r\n");
    REQUIRE(server.await([&] { return contained.count() == 1; }));
    CHECK(failing.receive_to_end().empty());
    const std::uint32_t stream = other.protocol.call(put, as_message("key"));
    CHECK(server.await([&] { return other.has_answer(stream); }));
}

TEST_CASE("etcd port: an exception while an answer is made ends one connection", "[etcd]") {
    const containment_capture contained;
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.is_answering = false;
    posix_client failing{server.number()};
    failing.send("POST /v3/kv/range HTTP/1.0\r\n\r\n");
    REQUIRE(server.await([&] { return !server.replica.begun.empty(); }));
    server.replica.answers.push_back(
        {server.replica.begun.front(), "\x0f is no message", nullptr, kv::error::none}
    );
    REQUIRE(server.await([&] { return server.port.connection_count() == 0; }));
    CHECK(contained.count() == 1);
    CHECK(failing.receive_to_end().empty());

    server.replica.is_answering = true;
    socket_client next{server.number()};
    const std::uint32_t stream = next.protocol.call(put, as_message("key"));
    CHECK(server.await([&] { return next.has_answer(stream); }));
}

TEST_CASE("etcd port: an unavailable server holds handshakes and answers probes", "[etcd]") {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.port.set_available(false);
    socket_client waiting{server.number()};
    waiting.step();
    REQUIRE(server.await([&] { return server.port.traffic().received_size != 0; }));
    socket_client probe{server.number()};
    const std::uint32_t page = probe.protocol.request(
        {{":method", "GET"},
         {":scheme", "http"},
         {":authority", "localhost"},
         {":path", "/metrics"}},
        {}
    );
    REQUIRE(server.await([&] { return probe.has_answer(page); }));
    CHECK(probe.protocol.answer_to(page).body == "page");
    waiting.step();
    CHECK_FALSE(waiting.has_received);

    server.port.set_available(true);
    CHECK(server.await([&] {
        waiting.step();
        return waiting.has_received;
    }));
}

TEST_CASE(
    "etcd port: a server that becomes unavailable ends streams and finishes calls", "[etcd]"
) {
    port_fixture server{static_cast<std::size_t>(GENERATE(0, 1))};
    server.replica.is_answering = false;
    socket_client client{server.number()};
    const std::uint32_t stream = client.protocol.call(watch, {}, {}, false);
    const std::uint32_t call = client.protocol.call(put, as_message("key"));
    client.step();
    REQUIRE(server.await([&] { return server.replica.begun.size() == 2; }));
    server.port.set_available(false);
    REQUIRE(server.await([&] { return client.has_answer(stream); }));
    CHECK(client.protocol.is_told_to_leave());
    CHECK(client.protocol.answer_to(stream).head.at("grpc-status") == "14");
    server.replica.answers.push_back({server.replica.begun.back(), "done", nullptr, kv::error::none}
    );
    REQUIRE(server.await([&] { return client.has_answer(call); }));
    CHECK(client.protocol.answer_to(call).body == as_message("done"));
}
