#include "server/core/zookeeper/sessions/event_queue.hpp"

#include <bit>
#include <utility>

namespace conclave::zookeeper {

bool event_queue::mark(std::size_t index) {
    const bool is_first = marks_.empty();
    if (is_first || marks_.back().block != index / block_size) {
        marks* const before = marks_.size() > 1 ? &marks_[marks_.size() - 2] : nullptr;
        if (before != nullptr && before->pattern == marks_.back().pattern &&
            before->block + before->block_count == marks_.back().block) {
            ++before->block_count;
            marks_.pop_back();
        }
        marks_.push_back({index / block_size});
    }
    marks_.back().pattern |= std::uint64_t{1} << (index % block_size);
    return is_first;
}

/// @return true if all are written
bool event_queue::write_from(
    position& at,
    const std::vector<marks>& marked,
    const entry_events& of,
    bytes& into,
    writer write
) {
    for (; at.run < marked.size(); at = {at.run + 1, 0}) {
        const marks& run = marked[at.run];
        while (at.offset < run.block_count * block_size) {
            const std::uint64_t rest = run.pattern >> (at.offset % block_size);
            if (rest == 0) {
                at.offset += block_size - at.offset % block_size;
                continue;
            }
            at.offset += static_cast<std::size_t>(std::countr_zero(rest)) + 1;
            if (!write(of.all[run.block * block_size + at.offset - 1], into)) {
                return false;
            }
        }
    }
    return true;
}

void event_queue::write_marked(const entry_events& of, bytes& outbox, writer write) {
    for (position at; !write_from(at, marks_, of, outbox, write);) {
    }
    marks_.resize(0);
    if (marks_.capacity() > 1) {
        marks_.shrink_to_fit();
    }
}

void event_queue::queue_marked(std::shared_ptr<const entry_events> of, bytes& outbox) {
    const std::size_t size = sizeof(queued_entry) + outbox.size() + marks_.size() * sizeof(marks);
    own_size_ += size;
    kept_size_ += of->size;
    entries_.push_back({std::exchange(outbox, {}), std::move(of), std::exchange(marks_, {}), size});
}

void event_queue::work(bytes& outbox, writer write) {
    for (; !entries_.empty(); entries_.pop_front(), written_ = {}) {
        queued_entry& first = entries_.front();
        ready_ += std::exchange(first.replies, {});
        if (!write_from(written_, first.marked, *first.events, ready_, write)) {
            return;
        }
        own_size_ -= first.own_size;
        kept_size_ -= first.events->size;
    }
    outbox = std::exchange(ready_, {}) + outbox;
}

} // namespace conclave::zookeeper
