#include "server/core/etcd/kv/watch/watch_outbox.hpp"

#include <algorithm>
#include <utility>

namespace conclave::kv {

namespace {

constexpr std::size_t idle_capacity_max = 1000; ///< messages

} // namespace

void watch_outbox::add(const watch_stream& to, std::int64_t revision, watch_response message) {
    waiting_.push_back({to.id, revision, std::move(message), nullptr});
}

void watch_outbox::add(watch& to, const event_batch& events) {
    watch_response head;
    head.watch_id = to.id;
    head.fragment = events.is_fragment;
    waiting_.push_back({to.stream->id, events.revision, std::move(head), events.events});
    // At once, because more events may come before the message is taken.
    to.stream->unsent += events.events->size();
    to.stream->connection.unsent += events.events->size();
}

void watch_outbox::take(
    std::vector<call_output>& into, const response_header& as, find_stream find
) {
    for (waiting_message& each : waiting_) {
        watch_stream* const to = find(each.to);
        if (to == nullptr) {
            continue;
        }
        each.head.header = as;
        each.head.header->revision = each.revision;
        bytes head = encode(each.head);
        to->unsent += head.size();
        to->connection.unsent += head.size();
        to->answers_unsent += each.events ? 0 : head.size();
        into.push_back({each.to, std::move(head), std::move(each.events), std::nullopt});
    }
    waiting_.clear();
    if (waiting_.capacity() > idle_capacity_max) { // many watches were created at once
        waiting_.shrink_to_fit();
    }
}

void watch_outbox::on_sent(watch_stream& of, std::size_t size) {
    const std::size_t sent = std::min(size, of.unsent);
    of.unsent -= sent;
    of.connection.unsent -= sent;
    of.answers_unsent = std::min(of.answers_unsent, of.unsent);
}

} // namespace conclave::kv
