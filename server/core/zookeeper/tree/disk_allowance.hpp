/// Limits the waits for the disk in one turn of a long read (decision 4).
#pragma once

#include <cstddef>

namespace conclave::tree {

class disk_allowance {
public:
    explicit disk_allowance(std::size_t wait_count_max = 0) : wait_count_max_(wait_count_max) {}

    /// To be called before a row on disk is read. @return false if the turn must end instead
    [[nodiscard]] bool try_wait() { return ++miss_count_ <= wait_count_max_; }

    [[nodiscard]] bool has_ended_turn() const { return miss_count_ > wait_count_max_; }

    [[nodiscard]] std::size_t miss_count() const { return miss_count_; }

private:
    std::size_t wait_count_max_;
    std::size_t miss_count_ = 0;
};

} // namespace conclave::tree
