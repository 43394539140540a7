/// A subtree as it is listed: one node after the other, each before its children.
#pragma once

#include "client/shell/connection.hpp"

#include <conclave/client/operation.hpp>

#include <compare>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace conclave::shell {

/// A node, but for its data.
struct listed_node {
    std::string path;
    std::size_t depth = 0; ///< below the root of the walk, which has 0
    client::node_stat stat;
    /// The names of its children, sorted; null where the walk goes no further.
    std::shared_ptr<const std::vector<std::string>> children;
    bool is_last_child = false;
    /// The access control list does not let us list its children. Nothing but its name is known.
    bool is_closed = false;
};

/// Gives nodes one after the other, then none.
using node_source = std::function<outcome<std::optional<listed_node>>()>;

/// Called from time to time with the number of nodes that are done.
using progress_callback = std::function<void(std::size_t)>;

/// Lists what is below a node depth first, siblings by name, many nodes in one round trip.
///
/// Holds the names of the siblings that are still to come at each depth, and a bounded number of
/// nodes that were listed ahead, however large the subtree is.
///
/// Not a snapshot: the tree may change while it is listed. Nodes that go meanwhile are left out.
class subtree_walk {
public:
    static constexpr std::size_t no_depth_limit = std::numeric_limits<std::size_t>::max();

    /// @param depth_max  how far below the root to look; 0: the root alone
    subtree_walk(connection& from, const std::string& root, std::size_t depth_max = no_depth_limit);

    /// The next node; none after the last. NoNode if there is no root.
    outcome<std::optional<listed_node>> next();

    /// Calls `take` for each node that is left; a failure ends it.
    outcome<> for_each(const std::function<outcome<>(const listed_node&)>& take);

    /// How many nodes `next` has given.
    [[nodiscard]] std::size_t count() const { return count_; }

private:
    struct family {
        std::string parent; ///< empty: the one name is the path of the root
        std::vector<std::string> names;
        std::size_t depth;
    };

    /// Siblings that were not listed yet, from `next` on; in a batch, only the one at `next`.
    struct unlisted {
        std::shared_ptr<const family> of;
        std::size_t next;

        [[nodiscard]] std::string path() const;
    };

    using step = std::variant<listed_node, unlisted>;

    [[nodiscard]] std::size_t expected_names(const family& siblings) const;
    std::vector<step> next_batch();
    outcome<> list_ahead();
    void take(const unlisted& asked, reply_to<client::operation::get_children>& reply);

    connection& from_;
    std::size_t depth_max_;
    std::vector<step> ahead_; ///< what comes next is the last element
    /// The largest family that the last batch has found, by the depth of its parent.
    std::vector<std::size_t> family_sizes_;
    std::size_t count_ = 0;
};

/// Without -r, a command refuses a node with others below it.
[[nodiscard]] outcome<> check_is_alone(connection& at, const std::string& path);

/// The path below `root`: "" for the root itself, "a/b" for what is below it.
[[nodiscard]] std::string relative_path(const std::string& path, const std::string& root);

/// Which of two relative paths comes first in a walk.
[[nodiscard]] std::strong_ordering compare_in_walk(std::string_view left, std::string_view right);

/// Turns nodes that come parents first into the order in which they can be deleted: children before
/// their parents. Holds one node for each depth.
class children_first {
public:
    explicit children_first(node_source from) : from_(std::move(from)) {}

    outcome<std::optional<listed_node>> next();

private:
    node_source from_;
    std::vector<listed_node> open_; ///< from the root down to the last node that came
    std::optional<listed_node> upcoming_;
    bool has_ended_ = false;
};

} // namespace conclave::shell
