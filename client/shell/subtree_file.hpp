/// Subtrees in files: JSON, one node per line, in the order in which they can be created.
#pragma once

#include "client/shell/stat_json.hpp"
#include "client/shell/subtree_contents.hpp"

#include <functional>
#include <istream>
#include <string>
#include <string_view>

namespace conclave::shell {

/// A node of a file, its path relative to the root of the subtree: "" for the root, "a/b" below.
struct filed_node {
    std::string path;
    node_contents contents;
};

/// The failure names an entry of the access control list that no file can hold: its id is not
/// UTF-8.
[[nodiscard]] outcome<> write_node(subtree_file_writer& to, const filed_node& node);

/// Takes the nodes of a file one after the other; a failure ends the reading.
using filed_node_callback = std::function<outcome<>(filed_node node)>;

/// Reads a file without holding more than one node of it, in any encoding that it is marked with.
/// The failure is that of `take`, or it says where the file is wrong, why, and what to do.
///
/// The members of the file may come in any order: whether it was written by `export` at all is
/// known only at its end.
/// @param name  of the file, for the failure
[[nodiscard]] outcome<>
read_subtree_file(std::istream& from, std::string_view name, const filed_node_callback& take);

} // namespace conclave::shell
