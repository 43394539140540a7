/// Adds up sizes by subtree or by prefix, in bounded memory.
#pragma once

#include <conclave/types.hpp>

#include <map>
#include <vector>

namespace conclave::admin {

struct size_total {
    std::int64_t count = 0;
    std::int64_t live_size = 0;
    std::int64_t history_size = 0;

    [[nodiscard]] std::int64_t size() const { return live_size + history_size; }

    size_total& operator+=(const size_total& more);
};

/// Each name counts for all groups that it is in, down to a depth below the root. If there are too
/// many groups, the smaller half is forgotten, so that the totals of the others are lower bounds.
class size_tally {
public:
    /// A group of keys ends with its slash, and a subtree does not.
    enum class names { paths, keys };

    size_tally(names kind, bytes_view root, std::size_t depth);

    /// Precondition: the name is the root, or below it.
    void add(bytes_view name, const size_total& of);

    [[nodiscard]] const size_total& total() const { return total_; }

    [[nodiscard]] bool is_exact() const { return is_exact_; }

    /// The largest first. A group that has the same content as one within it is left out.
    [[nodiscard]] std::vector<std::pair<bytes, size_total>> largest(std::size_t count_max) const;

private:
    void forget_smaller_half();

    names kind_;
    std::size_t begin_; ///< of the first level in a name
    std::size_t depth_;
    size_total total_;
    std::map<bytes, size_total, std::less<>> groups_;
    bool is_exact_ = true;
};

} // namespace conclave::admin
