/// Orders that take long, and those that wait for them.
#pragma once

#include "server/core/etcd/kv/messages/method.hpp"
#include "server/core/rows/write_buffer.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>

namespace conclave::kv {

/// The unfinished orders in the order of the history. The first one is under way.
///
/// A checkpoint contains them, because the log before it is removed: they are rows of table
/// `kv_meta` from `save` until they are finished.
class order_queue {
public:
    struct unfinished_order {
        zxid at;
        order what; ///< views of the two below
        bytes user;
        bytes request;
        bool wants_answer = false;
        bool is_saved = false;
    };

    /// Continues with the orders that a checkpoint contains.
    /// @throws rows::corrupt_state if a row is damaged
    explicit order_queue(rows::write_buffer& rows);

    [[nodiscard]] bool empty() const { return orders_.empty(); }

    /// It does not move in memory until it is popped.
    [[nodiscard]] const unfinished_order& front() const { return orders_.front(); }

    [[nodiscard]] const unfinished_order& back() const { return orders_.back(); }

    [[nodiscard]] auto begin() const { return orders_.begin(); }

    [[nodiscard]] auto end() const { return orders_.end(); }

    /// Copies the order. It saves the earlier ones if `save` would take too long otherwise.
    void push(zxid at, const order& what, bool wants_answer);
    void pop();

    /// Bytes of memory that the orders take.
    [[nodiscard]] std::size_t size() const { return size_; }

    void save();

private:
    rows::write_buffer& rows_;
    std::deque<unfinished_order> orders_;
    std::size_t size_ = 0;
    std::size_t unsaved_size_ = 0;
};

} // namespace conclave::kv
