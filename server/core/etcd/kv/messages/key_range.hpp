/// The keys that a request names.
#pragma once

#include <conclave/types.hpp>

namespace conclave::kv {

/// Keys of that size or more may share a row of the state (`key_table`).
inline constexpr std::size_t long_key_size = 480;

/// All keys from `key` up to and without `range_end`, in byte order. An empty `range_end` means the
/// key alone, and a single zero byte all keys from `key` on. A view of both.
class key_range {
public:
    key_range(bytes_view key, bytes_view range_end) : first_(key), end_(range_end) {}

    [[nodiscard]] bytes_view first() const { return first_; }

    [[nodiscard]] bool is_one_key() const { return end_.empty(); }

    /// Empty if there is no end. Precondition: it is not one key.
    [[nodiscard]] bytes_view end() const { return end_ == zero_byte ? bytes_view{} : end_; }

    /// Precondition: the key is not before `first`.
    [[nodiscard]] bool contains(bytes_view key) const {
        return is_one_key() ? key == first_ : end_ == zero_byte || key < end_;
    }

    [[nodiscard]] bool is_empty() const { return !contains(first_); }

    /// A key is never empty, so a single zero byte is the lowest one.
    [[nodiscard]] bool has_all_keys() const { return first_ == zero_byte && end_ == zero_byte; }

private:
    static constexpr bytes_view zero_byte{"\0", 1};

    bytes_view first_;
    bytes_view end_;
};

} // namespace conclave::kv
