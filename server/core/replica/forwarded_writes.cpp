#include "server/core/replica/forwarded_writes.hpp"

#include <algorithm>

namespace conclave::replica {

void forwarded_writes::clear() {
    received_.clear();
    held_.clear();
    count_ = 0;
    size_ = 0;
}

bool forwarded_writes::continues(server_id from, const forward_message& what) {
    received& known = received_[from];
    if (known.boot != what.boot) {
        known = {what.boot, 0};
    }
    return what.behind <= known.newest;
}

void forwarded_writes::on_proposed(std::size_t size) {
    ++count_;
    size_ += size;
}

/// Entries of an earlier leader may still be applied when this one has proposed nothing.
void forwarded_writes::on_applied(std::size_t size) {
    if (count_ > 0) {
        --count_;
        size_ -= std::min(size_, size);
    }
}

} // namespace conclave::replica
