/// A stream of etcd's service Watch.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/watch/watch.hpp"

#include <chrono>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace conclave::kv {

struct watch_connection {
    std::size_t unsent = 0; ///< bytes of all its streams
    std::size_t stream_count = 0;
};

struct watch_stream {
    watch_stream(call_id number, watch_connection& of) : id(number), connection(of) {}

    call_id id;
    bool is_closed = false;                ///< only its watches are left, until they are dropped
    watch_connection& connection;          ///< invalid once it is closed
    std::map<std::int64_t, watch> watches; ///< by id
    std::size_t live_count = 0;     ///< of those in a group of the walk at the newest revision
    std::int64_t next_id = 0;       ///< the server's choice, if it is free
    std::size_t cost = 0;           ///< of all watches, see `watch_settings`
    std::size_t unsent = 0;         ///< bytes
    std::size_t answers_unsent = 0; ///< bytes of messages without events
    watch_list parked;              ///< watches for whose events there was no room
    std::optional<std::chrono::nanoseconds> progress_due;

    std::int64_t progress_from = std::numeric_limits<std::int64_t>::min(); ///< the next id then

    [[nodiscard]] watch* find(std::int64_t watch_id);

    /// An id that no watch has.
    [[nodiscard]] std::int64_t draw_id();

    /// Precondition: no watch has that id.
    watch& add(std::int64_t watch_id);
};

} // namespace conclave::kv
