/// Calls that wait until this server has the newest state, such as users and roles.
#pragma once

#include "server/core/etcd/service/users/kept_call.hpp"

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
    };

    void add(const kv::call& what);

    /// @return false if that call is not held
    [[nodiscard]] bool add_message(kv::call_id to, bytes_view message);

    [[nodiscard]] bool wants_barrier() const { return !unasked_.empty(); }

    void assign_barrier(std::uint64_t token);

    void on_barrier(std::uint64_t token);

    [[nodiscard]] bool has_ready() const { return !ready_.empty(); }

    /// Removes the calls whose barrier is reached.
    [[nodiscard]] std::vector<held_call> take_ready();

    void forget(kv::call_id gone);

    /// Bytes of memory.
    [[nodiscard]] std::size_t size() const { return size_; }

private:
    using call_map = std::map<kv::call_id, held_call>;

    held_call remove(call_map::iterator which);

    call_map calls_;
    std::size_t size_ = 0;
    // These may name calls that are forgotten.
    std::vector<kv::call_id> unasked_;
    std::map<std::uint64_t, std::vector<kv::call_id>> asked_; ///< by the token of their barrier
    std::vector<kv::call_id> ready_;
};

} // namespace conclave::etcd
