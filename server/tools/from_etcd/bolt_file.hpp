/// Reads a database of bbolt, the storage library of etcd.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <optional>

namespace conclave::migration {

/// A file of pages that form B+trees: one for each bucket, and one that lists the buckets. Pages 0
/// and 1 name the root of the newest transaction and of the one before it.
///
/// Only these two pages have checksums, so every offset is checked, and any bytes end in a result
/// or in the exception `damage`. Reads files of little-endian machines. A view of the content.
class bolt_file {
public:
    using visitor = function_ref<void(bytes_view key, bytes_view value)>;

    [[nodiscard]] static bool has_signature(bytes_view beginning);

    explicit bolt_file(bytes_view content);

    /// True if only one of pages 0 and 1 is valid. A crash during a commit leaves that, and the
    /// valid page then names the state before the commit.
    [[nodiscard]] bool has_torn_commit() const { return has_torn_commit_; }

    [[nodiscard]] bool has_bucket(bytes_view name) const { return find_bucket(name).has_value(); }

    /// Visits the rows of a bucket in ascending order; none if the bucket does not exist.
    void for_each(bytes_view bucket, visitor visit) const;

    /// Reads the whole bucket, so it is meant for small ones.
    [[nodiscard]] std::optional<bytes_view> find(bytes_view bucket, bytes_view key) const;

private:
    struct walk {
        visitor visit;
        std::uint64_t pages_left{}; ///< a tree has no page twice
        bytes_view last_key{};
    };

    /// The root page of a bucket.
    [[nodiscard]] std::optional<bytes_view> find_bucket(bytes_view name) const;
    [[nodiscard]] bytes_view page_at(std::uint64_t number) const;
    void visit_tree(bytes_view root, visitor visit) const;
    void visit_page(bytes_view page, int depth, walk& state) const;

    bytes_view content_;
    std::uint64_t page_size_ = 0;
    std::uint64_t page_count_ = 0;
    std::uint64_t root_ = 0;
    bool has_torn_commit_ = false;
};

} // namespace conclave::migration
