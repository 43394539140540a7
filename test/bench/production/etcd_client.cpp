#include "test/bench/production/etcd_client.hpp"

#include "test/bench/failure.hpp"

#include <boost/asio/post.hpp>

#include <numeric>
#include <unistd.h>

namespace conclave::bench {

using boost::asio::posix::stream_descriptor;

etcd_client::etcd_client(open_loop& loop, const load_options& options, std::size_t index)
    : loop_(loop)
    , servers_(resolve_servers(options.servers, options.authority_file))
    , index_(index)
    , socket_(loop.context())
    , retry_(loop.context())
    , free_slots_(slot_count) {
    std::iota(free_slots_.begin(), free_slots_.end(), 0);
    connect();
}

void etcd_client::call(bytes_view path, bytes_view request, handler on_answer) {
    if (const std::optional<std::size_t> slot = take_slot(on_answer); slot && channel_) {
        channel_->begin(*slot, path, request);
        flush();
    }
}

void etcd_client::stream(bytes_view path, bytes_view request, handler on_answer) {
    if (const std::optional<std::size_t> slot = take_slot(on_answer); slot && channel_) {
        channel_->open(*slot, path);
        channel_->send(*slot, request);
        flush();
    }
}

std::optional<std::size_t> etcd_client::take_slot(handler& on_answer) {
    if (!channel_ || free_slots_.empty()) {
        loop_.note_error(channel_ ? "too many calls are unanswered" : "there is no connection");
        boost::asio::post(loop_.context(), [failed = std::move(on_answer)] { failed({}); });
        return std::nullopt;
    }
    const std::size_t slot = free_slots_.back();
    free_slots_.pop_back();
    handlers_[slot] = std::move(on_answer);
    return slot;
}

void etcd_client::connect() {
    etcd_channel::listener told{
        [this](std::size_t slot, bytes_view message) { handlers_[slot](message); },
        [this](std::size_t slot) { release(slot, false); },
        [this](std::size_t slot, std::string_view reason) {
            loop_.note_error(reason);
            release(slot, true);
        }};
    try {
        const endpoint& server = servers_[index_++ % servers_.size()];
        channel_.emplace(server, slot_count, std::move(told));
        socket_.assign(::dup(channel_->fd()));
        await(stream_descriptor::wait_read);
    } catch (const connection_failure& problem) {
        disconnect(problem.what());
    }
}

void etcd_client::disconnect(std::string_view reason) {
    boost::system::error_code ignored;
    socket_.close(ignored);
    channel_.reset();
    awaits_room_ = false;
    for (std::size_t slot = 0; slot < slot_count; ++slot) {
        if (handlers_[slot]) {
            loop_.note_error(reason);
            release(slot, true);
        }
    }
    retry_.expires_after(std::chrono::milliseconds{50});
    retry_.async_wait([this](boost::system::error_code cancelled) {
        if (!cancelled) {
            connect();
        }
    });
}

/// A handler may start a call, which nghttp2 does not allow while it sends.
void etcd_client::release(std::size_t slot, bool has_failed) {
    handler ended = std::exchange(handlers_[slot], nullptr);
    free_slots_.push_back(slot);
    if (has_failed) {
        boost::asio::post(loop_.context(), [failed = std::move(ended)] { failed({}); });
    }
}

void etcd_client::flush() {
    try {
        if (!is_receiving_ && channel_ && !channel_->flush() &&
            !std::exchange(awaits_room_, true)) {
            await(stream_descriptor::wait_write);
        }
    } catch (const connection_failure& problem) {
        disconnect(problem.what());
    }
}

void etcd_client::await(stream_descriptor::wait_type readiness) {
    socket_.async_wait(readiness, [this, readiness](boost::system::error_code cancelled) {
        if (cancelled || !channel_) {
            return;
        }
        if (readiness == stream_descriptor::wait_write) {
            awaits_room_ = false;
            return flush();
        }
        is_receiving_ = true;
        try {
            channel_->receive();
            await(readiness);
        } catch (const connection_failure& problem) {
            disconnect(problem.what());
        }
        is_receiving_ = false;
        flush();
    });
}

} // namespace conclave::bench
