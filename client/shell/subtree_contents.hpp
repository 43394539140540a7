/// The contents of the nodes of a subtree, read from servers in batches.
#pragma once

#include "client/shell/node_mode.hpp"
#include "client/shell/subtree_walk.hpp"

#include <conclave/function_ref.hpp>

namespace conclave::shell {

/// All that makes a node what it is, but for its name.
struct node_contents {
    bytes data;
    bool is_null = false;
    client::acl access; ///< empty where it was not asked for
    node_mode mode;
    std::optional<std::uint32_t> next_sequence; ///< nothing where it is not known
    client::node_stat stat;                     ///< only of a node that a copy has read

    [[nodiscard]] client::data_view data_view() const {
        return is_null ? std::nullopt : client::data_view{data};
    }
};

/// The records are views of `entries`.
[[nodiscard]] std::vector<acl_record> records_of(const client::acl& entries);
[[nodiscard]] client::acl entries_of(const std::vector<acl_record>& records);

/// Servers put "x" in place of a hash that the reader may not see.
[[nodiscard]] bool hides_a_hash(const client::acl& entries);

/// Refuses the ACL of `path` if it hides a hash.
[[nodiscard]] outcome<> check_is_whole(const client::acl& entries, const std::string& path);

/// What to do about nodes that may not be read.
enum class unreadable : std::uint8_t { fails, has_no_contents };

/// Takes one node; a failure ends the reading. There are no contents only where
/// `unreadable::has_no_contents` was chosen.
using contents_callback =
    std::function<outcome<>(const listed_node& node, std::optional<node_contents> contents)>;

/// Nodes whose contents are read in one round trip: 512 at most, and about 8 MiB of data.
class contents_batch {
public:
    void add(listed_node node);

    [[nodiscard]] bool is_full() const;

    [[nodiscard]] const std::vector<listed_node>& nodes() const { return nodes_; }

    /// The contents of the nodes, in their order. NoAuth if data or an access control list may not
    /// be read: `with_access` needs ADMIN where hashes of passwords are in a list.
    [[nodiscard]] std::vector<outcome<node_contents>>
    read(connection& from, bool with_access) const;

    void clear();

private:
    std::vector<listed_node> nodes_;
    std::size_t size_ = 0; ///< bytes of data
};

/// Reads the contents of all nodes of `nodes`, in their order. Nodes that have gone meanwhile are
/// left out.
[[nodiscard]] outcome<> read_contents(
    function_ref<std::vector<outcome<node_contents>>(const contents_batch&)> read,
    const node_source& nodes,
    const contents_callback& take,
    unreadable forbidden = unreadable::fails
);

} // namespace conclave::shell
