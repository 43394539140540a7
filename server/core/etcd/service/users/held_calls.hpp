/// Calls that wait until this server has the newest state, such as users and roles.
#pragma once

#include "server/core/etcd/service/users/kept_call.hpp"

#include <functional>
#include <map>
#include <vector>

namespace conclave::etcd {

/// A call waits for one barrier. The caller bounds `size`.
/// Owner: `key_calls`; core thread only.
class held_calls {
public:
    struct held_call {
        kept_call call;
        std::vector<bytes> messages{}; ///< of a stream, which have arrived meanwhile
        std::uint64_t number = 0;      ///< in the order of arrival
    };

    /// Gets the bytes that a connection holds more, or less.
    using counter = std::function<void(std::uint32_t connection, std::size_t size, bool is_added)>;

    explicit held_calls(counter count = [](auto...) {}) : count_(std::move(count)) {}

    void add(const kv::call& what);

    /// @return false if that call is not held
    [[nodiscard]] bool add_message(kv::call_id to, bytes_view message);

    [[nodiscard]] bool wants_barrier() const {
        return !arrivals_.empty() && arrivals_.rbegin()->first > asked_up_to_;
    }

    void assign_barrier(std::uint64_t token);

    void on_barrier(std::uint64_t token);

    [[nodiscard]] bool has_ready() const {
        return !arrivals_.empty() && arrivals_.begin()->first <= ready_up_to_;
    }

    /// Removes the oldest calls whose barrier is reached, as many as fit into one turn.
    [[nodiscard]] std::vector<held_call> take_ready();

    void forget(kv::call_id gone);

    [[nodiscard]] const std::map<kv::call_id, held_call>& all() const { return calls_; }

    /// Bytes of memory.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    using call_map = std::map<kv::call_id, held_call>;

    held_call remove(call_map::iterator which);
    void count(kv::call_id of, std::size_t size, bool is_added);

    counter count_;
    call_map calls_;
    std::size_t size_ = 0;
    std::map<std::uint64_t, kv::call_id> arrivals_; ///< all of `calls_`, by their numbers
    std::map<std::uint64_t, std::uint64_t>
        asked_; ///< the last number before each barrier, by token
    std::uint64_t last_number_ = 0;
    std::uint64_t asked_up_to_ = 0;
    std::uint64_t ready_up_to_ = 0;
};

} // namespace conclave::etcd
