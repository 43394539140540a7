/// A stream of etcd's service Watch.
#pragma once

#include "server/core/etcd/kv/messages/call.hpp"
#include "server/core/etcd/kv/watch/watch.hpp"

#include <chrono>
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
    bool is_closed = false;       ///< only its watches are left, until they are dropped
    watch_connection& connection; ///< invalid once it is closed
    std::vector<std::unique_ptr<watch>> watches; ///< in ascending order of their ids
    std::int64_t next_id = 0;                    ///< the server's choice, if it is free
    std::size_t cost = 0;                        ///< of all watches, see `watch_settings`
    std::size_t unsent = 0;                      ///< bytes
    std::size_t answers_unsent = 0;              ///< bytes of messages without events
    watch_list parked;                           ///< watches for whose events there was no room
    std::optional<std::chrono::nanoseconds> progress_due;

    [[nodiscard]] watch* find(std::int64_t watch_id) const;

    /// An id that no watch has.
    [[nodiscard]] std::int64_t draw_id();

    /// Precondition: no watch has that id.
    watch& add(std::unique_ptr<watch> added);

    void erase(const watch& ended);

private:
    [[nodiscard]] std::vector<std::unique_ptr<watch>>::const_iterator place_of(std::int64_t watch_id
    ) const;
};

} // namespace conclave::kv
