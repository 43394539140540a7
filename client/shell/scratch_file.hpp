/// Room for what a command has to read again, and what would take too much memory.
#pragma once

#include "client/shell/subtree_walk.hpp"

#include <istream>
#include <memory>

namespace conclave::shell {

/// An empty file without a name in the folder for temporary files (`TMPDIR`), which nobody else can
/// read and which goes with the stream. Where no file can be created there, memory takes its place.
[[nodiscard]] std::unique_ptr<std::iostream> make_scratch_file();

/// Goes to the beginning of what was written. The failure says that it does not fit there.
[[nodiscard]] outcome<> rewind_scratch_file(std::iostream& file);

/// A listing that is read again: the paths and depths of nodes.
class node_list {
public:
    void add(const listed_node& node);

    [[nodiscard]] std::size_t count() const { return count_; }

    /// From now on `next` gives the first node again, and nothing may be added.
    [[nodiscard]] outcome<> rewind();

    outcome<std::optional<listed_node>> next();

private:
    std::unique_ptr<std::iostream> file_ = make_scratch_file();
    std::size_t count_ = 0;
};

} // namespace conclave::shell
