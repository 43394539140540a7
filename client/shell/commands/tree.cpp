/// Looking at subtrees.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/data_text.hpp"
#include "client/shell/node_mode.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_contents.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <fnmatch.h>
#include <limits>

namespace conclave::shell::commands {

namespace {

outcome<std::size_t> depth_max_of(const arguments& given) {
    constexpr std::int64_t highest = 1'000'000;
    const auto depth = given.number("L", 0, highest, "-L must be a depth: 0 or more");
    if (!depth) {
        return unexpected{depth.error()};
    }
    return *depth ? static_cast<std::size_t>(**depth) : subtree_walk::no_depth_limit;
}

/// "ephemeral, 3 children" and the beginning of the data.
std::string remark_of(const listed_node& node, const std::string& data) {
    const node_mode mode = mode_of(node.stat);
    std::string text = mode.what == node_mode::kind::persistent ? "" : std::string{name(mode.what)};
    const auto add = [&](std::string_view part) {
        text += (text.empty() || part.empty() ? "" : ", ") + std::string{part};
    };
    if (node.is_closed) {
        add("not permitted");
    }
    if (!node.children && node.stat.num_children > 0) {
        add(fmt::format("{} children", node.stat.num_children));
    }
    add(data);
    return text;
}

/// Draws the branches before a node: which of the nodes above it have more siblings to come.
class tree_drawing {
public:
    /// To be called for each node, in their order.
    std::string branch_of(const listed_node& node) {
        if (node.depth == 0) {
            return {};
        }
        has_more_.resize(node.depth - 1);
        std::string branch;
        for (const bool has_more : has_more_) {
            branch += has_more ? "\u2502   " : "    ";
        }
        has_more_.push_back(!node.is_last_child);
        return branch + (node.is_last_child ? "\u2514\u2500\u2500 " : "\u251c\u2500\u2500 ");
    }

private:
    std::vector<bool> has_more_;
};

/// Gives each node to `take`, with its contents if they are wanted and may be read.
outcome<>
look_at(shell& in, subtree_walk& nodes, bool with_contents, const contents_callback& take) {
    if (!with_contents) {
        return nodes.for_each([&](const listed_node& node) { return take(node, std::nullopt); });
    }
    const auto next = [&nodes] {
        return nodes.next();
    };
    const auto read = [&in](const contents_batch& batch) {
        return batch.read(in.server(), false);
    };
    return read_contents(read, next, take, unreadable::has_no_contents);
}

/// What `find` looks for. Everything that is given must hold.
struct search {
    std::optional<std::string> name_pattern;
    std::optional<node_mode::kind> kind;
    std::optional<std::string> text;
    std::int64_t size_min = 0;
    std::int64_t children_max = std::numeric_limits<std::int64_t>::max();

    [[nodiscard]] bool matches(const listed_node& node) const {
        const std::string base{node.path == "/" ? node.path : path::name_of(node.path)};
        // Of a node that we may not read nothing but the name is known.
        const bool is_name_enough = !kind && size_min == 0 && children_max > 0;
        return (is_name_enough || !node.is_closed) &&
               (!name_pattern || fnmatch(name_pattern->c_str(), base.c_str(), 0) == 0) &&
               (!kind || mode_of(node.stat).what == *kind) && node.stat.data_length >= size_min &&
               node.stat.num_children <= children_max;
    }
};

outcome<search> search_of(const arguments& given) {
    search wanted;
    wanted.name_pattern = given.value("name");
    wanted.text = given.value("text");
    if (given.has("ephemeral")) {
        wanted.kind = node_mode::kind::ephemeral;
    } else if (given.has("persistent")) {
        wanted.kind = node_mode::kind::persistent;
    }
    const auto size = given.number(
        "size", 0, std::numeric_limits<std::int32_t>::max(), "-size must be a number of bytes"
    );
    if (!size) {
        return unexpected{size.error()};
    }
    wanted.size_min = size->value_or(0);
    if (given.has("empty")) {
        wanted.children_max = 0;
    }
    return wanted;
}

} // namespace

outcome<> tree(shell& in, const arguments& given) {
    const auto depth_max = depth_max_of(given);
    if (!depth_max) {
        return unexpected{depth_max.error()};
    }
    subtree_walk nodes{in.server(), given.word(0), *depth_max};
    tree_drawing drawing;
    const auto draw = [&](const listed_node& node,
                          const std::optional<node_contents>& contents) -> outcome<> {
        constexpr std::size_t summary_width = 60;
        in.print(answer::tree_node{
            node.path,
            drawing.branch_of(node),
            node.depth == 0 ? node.path : std::string{path::name_of(node.path)},
            remark_of(node, contents ? summary_of(contents->data, summary_width) : ""),
            node.stat.num_children});
        return {};
    };
    return look_at(in, nodes, given.has("d"), draw);
}

outcome<> find(shell& in, const arguments& given) {
    const auto depth_max = depth_max_of(given);
    const auto wanted = search_of(given);
    if (!depth_max || !wanted) {
        return unexpected{depth_max ? wanted.error() : depth_max.error()};
    }
    subtree_walk nodes{in.server(), given.word(0), *depth_max};
    progress searched{in, "searched"};
    std::string closed;
    const auto look = [&](const listed_node& node,
                          const std::optional<node_contents>& contents) -> outcome<> {
        const bool has_text =
            !wanted->text || (contents && contents->data.find(*wanted->text) != bytes::npos);
        if (has_text && wanted->matches(node)) {
            in.print(answer::found_path{node.path});
        }
        if (node.is_closed && closed.empty()) {
            closed = node.path;
        }
        searched.show(nodes.count());
        return {};
    };
    auto done = look_at(in, nodes, wanted->text.has_value(), look);
    return done && !closed.empty() ? failed_with(make_error_code(errc::no_auth), closed) : done;
}

} // namespace conclave::shell::commands
