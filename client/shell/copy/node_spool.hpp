/// The znodes of a copy, kept in a temporary file between reading, checking and writing.
#pragma once

#include "client/shell/scratch_file.hpp"
#include "client/shell/subtree_contents.hpp"

#include <conclave/function_ref.hpp>

#include <cstddef>
#include <iostream>
#include <memory>
#include <string>

namespace conclave::shell {

struct spooled_node {
    std::string path;       ///< relative to the root of the subtree
    std::size_t number = 0; ///< its place in the source, from 0
    node_contents contents; ///< of its stat, only the czxid and the versions are kept
};

/// Returns the nodes in the order of a walk, however they were added. Only nodes that come in
/// another order cost memory, for their paths.
class node_spool {
public:
    void add(const std::string& path, const node_contents& contents);

    /// Nothing may be added afterwards. It fails if the temporary file has no space.
    [[nodiscard]] outcome<> finish();

    /// From now on `next` gives the first node again.
    [[nodiscard]] outcome<> rewind();

    [[nodiscard]] outcome<std::optional<spooled_node>> next();

    /// Calls `take` for every node from the first on, until that fails.
    [[nodiscard]] outcome<> for_each(function_ref<outcome<>(spooled_node& node)> take);

    [[nodiscard]] std::size_t count() const { return count_; }

private:
    void write(const std::string& path, std::size_t number, const node_contents& contents);
    [[nodiscard]] outcome<> sort();

    std::unique_ptr<std::iostream> file_ = make_scratch_file();
    std::size_t count_ = 0;
    std::size_t read_count_ = 0;
    std::string last_path_;
    bool is_sorted_ = true;
    bytes record_;
};

} // namespace conclave::shell
