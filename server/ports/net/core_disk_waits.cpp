/// Connections wait aside while their nodes are read from the disk (decision 4).
#include "server/ports/net/core_loop.hpp"
#include "server/ports/net/zookeeper/client_connection.hpp"
#include "server/ports/net/zookeeper/frames.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace conclave::net {

/// @return the size of the first frames that can be answered without the disk; nothing if none can
std::optional<std::size_t>
core_loop::prefetch(zookeeper::connection_id from, bytes_view frames) const {
    const zookeeper::service& service = replica_.zookeeper();
    bytes_view rest = frames;
    const bytes_view first = take_frame(rest);
    if (!service.nodes().wants_prefetch(rest.empty() ? 1 : rows::prefetch_count_max)) {
        return frames.size();
    }
    std::array<bytes_view, rows::prefetch_count_max> group{first};
    std::size_t count = 1;
    for (; count < group.size() && !rest.empty(); ++count) {
        group.at(count) = take_frame(rest);
    }
    const rows::key_marks on_disk = service.prefetch(from, {group.data(), count});
    std::optional<std::size_t> size;
    for (std::size_t index = 0; index < count && !on_disk[index]; ++index) {
        size = static_cast<std::size_t>(group.at(index).data() - frames.data()) +
               group.at(index).size();
    }
    return size;
}

void core_loop::on_rows_fetched() {
    asio::post(context(), [this] {
        open_batch();
        std::ranges::move(std::exchange(waiting_for_rows_, {}), std::back_inserter(cold_queue_));
        replica_.zookeeper().on_rows_fetched();
        replica_.etcd().on_rows_fetched(now_);
    });
}

/// A cold request costs ten times as much as a warm one, and every client waits for the whole
/// batch. So a batch serves one cold connection, and one more for each warm one that it has served.
/// A long queue gets a share on top, because other work may make the batches long.
void core_loop::give_cold_turns() {
    constexpr std::size_t checks_per_turn = 8;
    constexpr std::size_t queued_per_turn = 64;
    std::size_t turn_count =
        1 + std::exchange(warm_feed_count_, 0) + cold_queue_.size() / queued_per_turn;
    std::size_t check_count = checks_per_turn * turn_count;
    for (; turn_count != 0 && check_count != 0 && !cold_queue_.empty(); --check_count) {
        connection_pointer next = std::move(cold_queue_.front());
        cold_queue_.pop_front();
        client_connection::core_notes& notes = next->notes_of_core();
        bytes_view held = notes.held;
        const bytes_view first = take_frame(held);
        // Each report of the disk brings all waiting connections here, and few of them can
        // continue.
        if (notes.has_awaited_rows && !notes.is_closing &&
            replica_.zookeeper().prefetch(notes.id, {&first, 1}).any()) {
            waiting_for_rows_.push_back(std::move(next));
        } else {
            notes.has_cold_turn = true;
            turn_count -= notes.is_closing ? 0 : 1;
            waiting_for_turn_.push_back(std::move(next));
        }
    }
}

} // namespace conclave::net
