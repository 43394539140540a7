#include "server/core/rows/key_index.hpp"

#include <algorithm>

namespace conclave::rows {

std::size_t key_index::block_of(bytes_view key) const {
    const auto after = std::upper_bound(
        blocks_.begin(),
        blocks_.end(),
        key,
        [](bytes_view sought, const block& each) { return sought < each.front(); }
    );
    return after == blocks_.begin() ? 0 : static_cast<std::size_t>(after - blocks_.begin()) - 1;
}

void key_index::insert(bytes_view key) {
    if (blocks_.empty() || blocks_.back().back() < key) {
        return append(key);
    }
    const std::size_t which = block_of(key);
    block& target = blocks_[which];
    const auto place = std::lower_bound(target.begin(), target.end(), key);
    if (place != target.end() && *place == key) {
        return;
    }
    const std::size_t capacity_before = target.capacity();
    target.insert(place, key);
    capacity_ += target.capacity() - capacity_before;
    if (target.size() > block_size_max) {
        split(which);
    }
}

void key_index::append(bytes_view key) {
    if (blocks_.empty() || blocks_.back().size() == block_size_max) {
        blocks_.emplace_back();
    }
    block& last = blocks_.back();
    const std::size_t capacity_before = last.capacity();
    last.push_back(key);
    capacity_ += last.capacity() - capacity_before;
}

/// Halves a block, so that keys that arrive in any order find room in both parts.
void key_index::split(std::size_t which) {
    block& whole = blocks_[which];
    capacity_ -= whole.capacity();
    const auto middle = whole.begin() + static_cast<std::ptrdiff_t>(whole.size() / 2);
    block upper(middle, whole.end());
    block lower(whole.begin(), middle);
    capacity_ += lower.capacity() + upper.capacity();
    whole = std::move(lower);
    blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(which) + 1, std::move(upper));
}

void key_index::erase(bytes_view key) {
    if (blocks_.empty()) {
        return;
    }
    const std::size_t which = block_of(key);
    block& target = blocks_[which];
    const auto place = std::lower_bound(target.begin(), target.end(), key);
    if (place == target.end() || *place != key) {
        return;
    }
    target.erase(place);
    if (target.empty()) {
        capacity_ -= target.capacity();
        blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(which));
    }
}

bool key_index::contains(bytes_view key) const {
    const position found = lower_bound(key);
    return !found.is_at_end() && found.key() == key;
}

key_index::position key_index::lower_bound(bytes_view key) const {
    position found;
    found.in_ = &blocks_;
    if (blocks_.empty()) {
        return found;
    }
    found.block_ = block_of(key);
    const block& in = blocks_[found.block_];
    found.index_ =
        static_cast<std::size_t>(std::lower_bound(in.begin(), in.end(), key) - in.begin());
    if (found.index_ == in.size()) {
        ++found.block_;
        found.index_ = 0;
    }
    return found;
}

} // namespace conclave::rows
