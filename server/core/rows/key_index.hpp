/// An ordered index of keys.
#pragma once

#include <conclave/types.hpp>

#include <cstddef>
#include <vector>

namespace conclave::rows {

/// A set of views in ascending order, for which a scan needs no key that it does not visit.
///
/// The views are in blocks of limited size. A key that is higher than all others, as those of a
/// history are, is appended without a search. Any other moves at most one block.
class key_index {
public:
    /// A place in the index. Valid until the index changes.
    class position {
    public:
        position() = default;

        [[nodiscard]] bool is_at_end() const { return in_ == nullptr || block_ == in_->size(); }

        /// Precondition of this and of `advance`: it is not at the end.
        [[nodiscard]] bytes_view key() const { return (*in_)[block_][index_]; }

        void advance() {
            if (++index_ == (*in_)[block_].size()) {
                ++block_;
                index_ = 0;
            }
        }

    private:
        friend class key_index;

        const std::vector<std::vector<bytes_view>>* in_ = nullptr;
        std::size_t block_ = 0;
        std::size_t index_ = 0;
    };

    /// Adds a key, whose memory must stay as long as it is in the index. No effect if an equal one
    /// is there.
    void insert(bytes_view key);

    /// The key may be missing.
    void erase(bytes_view key);

    [[nodiscard]] bool contains(bytes_view key) const;

    /// The first key that is not before `key`.
    [[nodiscard]] position lower_bound(bytes_view key) const;

    /// Bytes of memory in use.
    [[nodiscard]] std::size_t size() const { return capacity_ * sizeof(bytes_view); }

private:
    using block = std::vector<bytes_view>;

    static constexpr std::size_t block_size_max = 256;

    /// The block that holds the key or would hold it. Precondition: there is one.
    [[nodiscard]] std::size_t block_of(bytes_view key) const;
    void append(bytes_view key);
    void split(std::size_t which);

    std::vector<block> blocks_; ///< none is empty
    std::size_t capacity_ = 0;  ///< of all blocks, in keys
};

} // namespace conclave::rows
