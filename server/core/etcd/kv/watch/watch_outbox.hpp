/// Messages that wait to be sent to the clients of watches.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/messages/watch_messages.hpp"
#include "server/core/etcd/kv/watch/history_walk.hpp"
#include "server/core/etcd/kv/watch/watch_stream.hpp"

#include <chrono>
#include <vector>

namespace conclave::kv {

/// Finds the stream of a call; null if it has ended.
using find_stream = function_ref<watch_stream*(call_id which)>;

/// Keeps the messages of all streams in order, and counts what is unsent.
class watch_outbox {
public:
    watch_outbox(std::size_t stream_unsent_max, std::size_t connection_unsent_max)
        : stream_unsent_max_(stream_unsent_max), connection_unsent_max_(connection_unsent_max) {}

    /// The stream can take events. Any amount then, as a revision cannot be divided.
    [[nodiscard]] bool has_room(const watch_stream& in) const {
        return !in.is_closed && in.unsent < stream_unsent_max_ &&
               in.connection.unsent < connection_unsent_max_;
    }

    /// So much is sent that it is worth while to read the history for the stream again.
    [[nodiscard]] bool has_room_again(const watch_stream& in) const {
        return in.unsent <= stream_unsent_max_ / 2 &&
               in.connection.unsent <= connection_unsent_max_ / 2;
    }

    /// A message without events. `revision`: of its header.
    void add(const watch_stream& to, std::int64_t revision, watch_response message);

    void add(watch& to, const event_batch& events);

    void take(std::vector<call_output>& into, const response_header& as, find_stream find);

    static void on_sent(watch_stream& of, std::size_t size);

private:
    struct waiting_message {
        call_id to;
        std::int64_t revision{};
        watch_response head;
        std::shared_ptr<const bytes> events;
    };

    std::size_t stream_unsent_max_;
    std::size_t connection_unsent_max_;
    std::vector<waiting_message> waiting_;
};

} // namespace conclave::kv
