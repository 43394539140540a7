#include "test/bench/watch_load.hpp"

#include "test/bench/failure.hpp"

#include <conclave/jute.hpp>

#include <array>
#include <sys/epoll.h>

namespace conclave::bench {

namespace {

bytes request_frame(opcode type, const auto&... fields) {
    bytes made;
    {
        const jute::frame_scope frame{made};
        jute::writer{made}(request_header{xid{1}, type}, fields...);
    }
    return made;
}

void send_request(connection& on, bytes_view request) {
    on.outgoing() += request;
    on.send();
}

} // namespace

watch_load::watch_load(std::span<connection> sessions, bytes_view path, bytes_view data)
    : sessions_(sessions)
    , watch_request_(request_frame(opcode::get_data, path, /*watch=*/true))
    , write_request_(request_frame(opcode::set_data, path, data, /*version=*/-1))
    , poll_(::epoll_create1(EPOLL_CLOEXEC))
    , scratch_(std::size_t{64} << 10U) {
    for (connection& each : sessions_) {
        epoll_event event{.events = EPOLLIN, .data = {.ptr = &each}};
        ::epoll_ctl(poll_.get(), EPOLL_CTL_ADD, each.fd(), &event);
        send_request(each, watch_request_);
    }
    await_replies(sessions_.size());
}

void watch_load::run(driver::clock::time_point stop_at, std::uint64_t operation_count_max) {
    while (driver::clock::now() < stop_at && tally_.operation_count() < operation_count_max) {
        written_at_ = driver::clock::now();
        send_request(sessions_.front(), write_request_);
        await_replies(sessions_.size() + 1);
    }
}

void watch_load::await_replies(std::size_t count) {
    constexpr int timeout_ms = 30'000;
    std::array<epoll_event, 256> events{};
    for (awaited_count_ = count; awaited_count_ > 0;) {
        const int ready = ::epoll_wait(poll_.get(), events.data(), events.size(), timeout_ms);
        if (ready <= 0) {
            throw connection_failure("no watch event and no reply for 30 s");
        }
        for (const epoll_event& event : std::span{events}.first(static_cast<std::size_t>(ready))) {
            connection& from = *static_cast<connection*>(event.data.ptr);
            from.read_frames(scratch_, [&](bytes_view frame) { on_frame(from, frame); });
        }
    }
}

void watch_load::on_frame(connection& from, bytes_view frame) {
    reply_header header;
    jute::reader{frame}(header);
    if (header.error != errc::ok) {
        ++tally_.errors[header.error];
    }
    if (header.id != notification_xid) {
        --awaited_count_;
        return;
    }
    const std::chrono::nanoseconds latency = driver::clock::now() - written_at_;
    tally_.read_latency_ns.record(static_cast<std::uint64_t>(latency.count()));
    send_request(from, watch_request_);
}

} // namespace conclave::bench
