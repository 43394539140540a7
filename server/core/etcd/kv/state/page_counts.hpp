/// Remembers how many keys follow the last page of a list.
#pragma once

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>
#include <optional>

namespace conclave::kv {

/// Each page of a list says how many keys there are from its first one to the end of the range.
/// Counting them again would make a list cost the square of its length. The keys at a revision
/// never change, so an entry is right for as long as it is here, and for every client.
///
/// It changes no answer, and is not replicated. Core thread only.
class page_counts {
public:
    /// The oldest entry is dropped first. So many lists can be read at once without counting again.
    static constexpr std::size_t entry_count_max = 256;

    /// Bytes of key and end of an entry; longer ones are not remembered.
    static constexpr std::size_t entry_size_max = 4096;

    /// The range after `last_key` has `count` keys at `revision`.
    void
    remember(bytes_view last_key, bytes_view range_end, std::int64_t revision, std::int64_t count);

    /// Returns the count of the range that begins directly after the last key of a page, and
    /// forgets it.
    [[nodiscard]] std::optional<std::int64_t>
    take(bytes_view key, bytes_view range_end, std::int64_t revision);

private:
    struct entry {
        std::int64_t revision{};
        std::int64_t count{};
        bytes key;
        bytes range_end;
    };

    std::deque<entry> entries_;
};

} // namespace conclave::kv
