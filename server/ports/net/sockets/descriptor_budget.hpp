/// A bound for the file descriptors that the connections of all client ports take together.
#pragma once

#include "server/ports/net/sockets/evictable.hpp"

#include <boost/asio/ip/address.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

namespace conclave::net {

/// When it is full, a new connection replaces another one. In this order:
///
/// 1. the oldest that has made no request, unless there are only a few and they are all new;
/// 2. one without a call in progress, or whose client does not read; new ones first;
/// 3. one of a source that has more than twice as many as the source of the new connection.
///
/// Otherwise the new one is refused. A source is an address at one port.
///
/// Any thread. The mutex is needed because each port accepts, and each connection closes, on its
/// own thread. A connection takes it four times in its life, and not for each request.
class descriptor_budget : public std::enable_shared_from_this<descriptor_budget> {
public:
    using time_point = std::chrono::steady_clock::time_point;

    /// Evicted connections that may still be open. The process needs so many descriptors more.
    static constexpr std::size_t closing_count_max = 8;

    /// The time that a real client may need for its first request.
    static constexpr std::chrono::seconds first_request_time{1};

    /// Tells ports apart: any address that is unique to the port.
    using port_id = const void*;

    class lease;

    /// Must be owned by a `shared_ptr`.
    explicit descriptor_budget(std::size_t count_max) : count_max_(count_max) {}

    /// @return an empty lease if the connection is refused
    [[nodiscard]] lease admit(port_id port, const boost::asio::ip::address& from, time_point now);

    /// Evicts a connection of that port which has sent nothing for `first_request_time`.
    /// @return false if there is none
    [[nodiscard]] bool try_evict_silent(port_id port, time_point now);

    /// True while no connection should be accepted, because evicted ones have yet to close.
    [[nodiscard]] bool must_wait() const;

    [[nodiscard]] std::size_t count_max() const { return count_max_; }

private:
    enum class activity : std::uint8_t { silent, idle, busy };

    struct entry;
    using entry_list = std::list<entry>;
    using source_counts = std::map<std::pair<port_id, boost::asio::ip::address>, std::size_t>;

    struct entry {
        source_counts::iterator source;
        time_point accepted;
        entry_list* list = nullptr;
        evictable* owner = nullptr;
        std::atomic<activity> is{activity::silent};
    };

    [[nodiscard]] bool try_make_room(std::size_t count_of_source, time_point now);
    void evict(entry_list::iterator which);
    static void move(entry_list::iterator which, entry_list& to);

    const std::size_t count_max_;
    mutable std::mutex mutex_;
    entry_list unused_; ///< connections that have made no request, oldest first
    entry_list used_;
    entry_list closing_;
    source_counts sources_; ///< no zero in it
};

/// The place of one connection. All calls of an empty lease have no effect. One thread at a time.
class descriptor_budget::lease {
public:
    lease() = default;
    lease(lease&& other) noexcept = default;
    lease& operator=(lease&&) = delete;

    ~lease() { release(); }

    explicit operator bool() const { return budget_ != nullptr; }

    /// Null while the connection moves to another owner: that one is evicted instead.
    void set_owner(evictable* owner);

    /// The client has made a request that only a real client makes.
    void mark_used() {
        if (!is_used_) {
            move_to_used();
        }
    }

    /// `is_busy`: the client has calls, streams or a session that would end with the connection.
    void set_busy(bool is_busy) {
        if (budget_ != nullptr) {
            place_->is.store(is_busy ? activity::busy : activity::idle, std::memory_order_relaxed);
        }
    }

    void release();

private:
    friend class descriptor_budget;

    lease(std::shared_ptr<descriptor_budget> of, entry_list::iterator place)
        : budget_(std::move(of)), place_(place) {}

    void move_to_used();

    std::shared_ptr<descriptor_budget> budget_;
    entry_list::iterator place_{};
    bool is_used_ = false;
};

} // namespace conclave::net
