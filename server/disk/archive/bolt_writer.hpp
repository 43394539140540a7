/// Writes a database of bbolt as a stream, from rows in ascending order.
#pragma once

#include "server/disk/archive/bolt_format.hpp"

#include <conclave/types.hpp>

#include <cstdint>
#include <deque>
#include <vector>

namespace conclave::archive {

/// Each page is written after the pages that it refers to, so memory holds one unfinished page for
/// each level of a tree. No page is free, and the root is the last one.
///
/// The first pages of the file name that root, so they are known only at the end: see `beginning`.
class bolt_writer {
public:
    static constexpr std::uint64_t page_size = 4096;

    /// The pages in front of those that the writer appends, for a file of that many pages.
    [[nodiscard]] static bytes beginning(std::uint64_t page_count);

    /// Appends pages to `out`, which must outlive this. The caller may remove them from there.
    explicit bolt_writer(bytes& out) : out_(out) {}

    /// Adds a row to the current bucket. Precondition: the key is after the previous one.
    void add(bytes_view key, bytes_view value);

    /// Ends the current bucket, and begins the next one.
    /// Precondition: the name is after the previous one.
    void end_bucket(bytes_view name);

    /// Writes the root. Precondition: the last bucket is ended.
    void finish();

    /// The pages of the file so far, with those of `beginning`.
    [[nodiscard]] std::uint64_t page_count() const { return page_count_; }

private:
    struct element {
        bytes key;
        bytes value;          ///< in a leaf
        std::uint64_t page{}; ///< in a branch
    };

    struct open_page {
        std::vector<element> elements;
        std::uint64_t size = bolt::page_header_size;

        void add(element next);
    };

    enum class content { rows, buckets, children };

    static constexpr std::uint64_t freelist_page = 2; ///< after the two meta pages

    void add_child(std::size_t level, element child);

    /// Writes the page, and empties it. Returns the element for its parent.
    [[nodiscard]] element write(open_page& page, content of);

    bytes& out_;
    std::uint64_t page_count_ = freelist_page + 1;
    open_page leaf_;
    std::deque<open_page> branches_; ///< the parent of the leaf comes first
    open_page buckets_;
};

} // namespace conclave::archive
