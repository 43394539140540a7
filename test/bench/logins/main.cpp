/// bench-logins SERVER none|password|kerberos RATE SECONDS
///
/// Clients reconnect to their sessions and log in, at most RATE times a second in all, while one
/// other client writes. Prints the number of reconnects and the p99 of the writes in microseconds.
#include "common/kerberos/kerberos.hpp"
#include "test/bench/connection.hpp"
#include "test/bench/histogram.hpp"

#include <conclave/digest_md5.hpp>

#include <fmt/format.h>

#include <future>
#include <pthread.h>
#include <stdexcept>
#include <thread>

namespace {

using namespace conclave;
using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr int client_count = 8;

struct load {
    bench::endpoint server;
    std::string mechanism;
    int rate = 0;
    steady_clock::time_point end;
};

jute::reader round_trip(bench::connection& on, const auto&... fields) {
    {
        const jute::frame_scope frame{on.outgoing()};
        jute::writer{on.outgoing()}(fields...);
    }
    on.send();
    return jute::reader{on.read_frame()};
}

jute::reader call(bench::connection& on, opcode type, const auto&... fields) {
    jute::reader in = round_trip(on, request_header{xid{1}, type}, fields...);
    reply_header header;
    in(header);
    if (header.error != errc::ok) {
        throw std::runtime_error{make_error_code(header.error).message()};
    }
    return in;
}

void log_in(bench::connection& on, sasl::exchange&& login) {
    bytes_view token;
    while (true) {
        const sasl::outcome made = login.next(token);
        if (!made) {
            throw std::runtime_error{made.error()};
        }
        if (made->is_complete) {
            return;
        }
        std::optional<bytes_view> answer;
        call(on, opcode::sasl, *made->token)(answer);
        token = answer.value_or(bytes_view{});
    }
}

std::uint64_t keep_reconnecting(const load& asked, int number) {
    // The writer must not wait for the processor because of these clients.
    const sched_param no_priority{};
    ::pthread_setschedparam(::pthread_self(), SCHED_IDLE, &no_priority);
    kerberos::client_settings ticket;
    ticket.server_principal = "zookeeper/localhost";
    connect_request hello;
    hello.timeout_ms = 30'000;
    bytes password(session_password_size, '\0');
    const auto gap = steady_clock::duration{1s} / asked.rate;
    std::uint64_t count = 0;
    for (auto due = steady_clock::now() + number * gap; steady_clock::now() < asked.end; ++count) {
        std::this_thread::sleep_until(due += client_count * gap);
        bench::connection next = bench::connection::dial(asked.server);
        const linger frees_port_at_once{1, 0};
        ::setsockopt(next.fd(), SOL_SOCKET, SO_LINGER, &frees_port_at_once, sizeof(linger));
        hello.password = password;
        std::int32_t version = 0;
        round_trip(next, hello, false)(version, hello.timeout_ms, hello.session, password);
        if (asked.mechanism == "password") {
            log_in(next, sasl::digest_md5_client{"bob", "secret", std::to_string(count)});
        } else if (asked.mechanism == "kerberos") {
            log_in(next, std::move(*kerberos::make_initiator(ticket)));
        }
    }
    return count;
}

std::uint64_t write_latency_us_p99(const load& asked) {
    auto writer = bench::open_sessions({&asked.server, 1}, 1, 30s);
    bench::histogram latencies;
    for (auto start = steady_clock::now(); start < asked.end; start = steady_clock::now()) {
        call(writer.front(), opcode::set_data, bytes_view{"/"}, bytes(100, 'x'), -1);
        latencies.record(static_cast<std::uint64_t>((steady_clock::now() - start) / 1us));
        std::this_thread::sleep_until(start + 1ms);
    }
    return latencies.percentile(0.99);
}

} // namespace

int main(int count, char** values) {
    try {
        if (count != 5) {
            throw std::runtime_error{"expected SERVER none|password|kerberos RATE SECONDS"};
        }
        const load asked{
            bench::resolve_servers(values[1]).front(),
            values[2],
            std::stoi(values[3]),
            steady_clock::now() + std::chrono::seconds{std::stoi(values[4])}};
        std::vector<std::future<std::uint64_t>> clients;
        for (int number = 0; asked.rate > 0 && number < client_count; ++number) {
            clients.push_back(std::async(std::launch::async, keep_reconnecting, asked, number));
        }
        const std::uint64_t latency = write_latency_us_p99(asked);
        std::uint64_t reconnects = 0;
        for (auto& each : clients) {
            reconnects += each.get();
        }
        fmt::print("{} {}\n", reconnects, latency);
        return 0;
    } catch (const std::exception& problem) {
        fmt::print(stderr, "bench-logins: {}\n", problem.what());
        return 1;
    }
}
