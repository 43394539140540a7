#include "test/unit/kv/watch_driver.hpp"

#include <conclave/assert.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::test {

using namespace kv;

watch_driver::watch_driver(const watch_settings& settings) : streams_(*store_, settings) {}

void watch_driver::put(bytes_view key, bytes_view value) {
    store_.put(key, value);
    streams_.on_finished_order(now_);
}

void watch_driver::remove(bytes_view key, bytes_view range_end) {
    store_.remove(key, range_end);
    streams_.on_finished_order(now_);
}

void watch_driver::txn(recursive_vector<request_op> operations) {
    store_.txn({{}, std::move(operations), {}});
    streams_.on_finished_order(now_);
}

void watch_driver::compact(std::int64_t revision) {
    CONCLAVE_ASSERT(store_.compact(revision) == error::none);
    streams_.on_finished_order(now_);
    store_.sweep();
}

call_id watch_driver::open(std::uint32_t connection) {
    const call_id opened{connection, ++stream_count_};
    streams_.open(opened, now_);
    return opened;
}

bool watch_driver::send(call_id from, const watch_request& message) {
    return streams_.receive(from, encode(message), now_);
}

void watch_driver::create(call_id from, const watch_create_request& request) {
    CONCLAVE_ASSERT(send(from, {request}));
}

void watch_driver::cancel(call_id from, std::int64_t watch_id) {
    CONCLAVE_ASSERT(send(from, {watch_cancel_request{watch_id}}));
}

void watch_driver::ask_progress(call_id from) {
    CONCLAVE_ASSERT(send(from, {watch_progress_request{}}));
}

void watch_driver::resume(call_id which) {
    const auto paused = unread_.extract(which);
    streams_.on_sent(which, paused.mapped());
}

void watch_driver::advance(std::chrono::nanoseconds by) {
    now_ += by;
    if (streams_.next_deadline() && *streams_.next_deadline() <= now_) {
        streams_.on_tick(now_);
    }
}

void watch_driver::deliver() {
    std::vector<call_output> output;
    do { // sent messages may make room for others
        output.clear();
        streams_.take_output(output, {7, 8, 0, 9});
        for (call_output& each : output) {
            take(std::move(each));
        }
    } while (!output.empty());
}

void watch_driver::take(call_output output) {
    bytes message = std::move(output.message);
    message += output.shared ? *output.shared : bytes{};
    if (const auto paused = unread_.find(output.to); paused != unread_.end()) {
        paused->second += message.size();
    } else {
        streams_.on_sent(output.to, message.size());
    }
    messages_[output.to].push_back(std::move(message));
}

void watch_driver::read_some(call_id which, std::size_t size) {
    std::size_t& unread = unread_.at(which);
    size = std::min(size, unread);
    unread -= size;
    streams_.on_sent(which, size);
}

void watch_driver::work(std::size_t steps) {
    streams_.work(steps, now_);
}

void watch_driver::settle(std::size_t steps) {
    deliver();
    while (streams_.has_work()) {
        work(steps);
        deliver();
    }
}

std::vector<std::string> watch_driver::take(call_id of) {
    std::vector<std::string> lines;
    settle();
    for (const bytes& each : received(of)) {
        const auto message = decode<watch_response>(each);
        CONCLAVE_ASSERT(message && message->header);
        lines.push_back(described(*message));
    }
    return lines;
}

watch_create_request watching(bytes_view key, bytes_view range_end) {
    watch_create_request request;
    request.key = key;
    request.range_end = range_end;
    return request;
}

std::string described(const event& each) {
    const key_value& now = *each.kv;
    std::string text = each.type == event_type::put
                           ? fmt::format("PUT {}={}@{}", now.key, now.value, now.mod_revision)
                           : fmt::format("DELETE {}@{}", now.key, now.mod_revision);
    if (each.prev_kv) {
        text += fmt::format(" was {}@{}", each.prev_kv->value, each.prev_kv->mod_revision);
    }
    return text;
}

std::string described(const watch_response& message) {
    std::string line = fmt::format("{}@{}", message.watch_id, message.header->revision);
    line += message.created ? " created" : "";
    line += message.canceled ? " canceled" : "";
    line += message.fragment ? " fragment" : "";
    if (message.compact_revision != 0) {
        line += fmt::format(" compacted={}", message.compact_revision);
    }
    if (!message.cancel_reason.value.empty()) {
        line += fmt::format(" ({})", message.cancel_reason.value);
    }
    for (const event& each : message.events) {
        line += ' ' + described(each);
    }
    return line;
}

} // namespace conclave::test
