/// Subtrees that are copied, moved or removed.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/scratch_file.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_contents.hpp"
#include "client/shell/subtree_removal.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

namespace conclave::shell::commands {

namespace operation = client::operation;

namespace {

/// So much fits in one request of a server with the usual limits.
constexpr std::size_t atomic_nodes_max = 1000;
constexpr std::size_t atomic_size_max = std::size_t{512} << 10U; // bytes

std::string path_below(const std::string& root, const std::string& relative) {
    return relative.empty() ? root : path::join(root, relative);
}

outcome<> check_places(const std::string& from, const std::string& to) {
    if (path::is_at_or_below(to, from)) {
        return misused(
            fmt::format("the destination {} is {} itself or one of its descendants", to, from)
        );
    }
    return {};
}

using node_check = outcome<> (*)(const listed_node&);

outcome<> check_nothing(const listed_node&) {
    return {};
}

outcome<> check_is_movable(const listed_node& node) {
    if (mode_of(node.stat).what == node_mode::kind::ephemeral) {
        return misused(fmt::format(
            "{} is ephemeral and cannot be moved: it belongs to the session that created it",
            node.path
        ));
    }
    return {};
}

/// Without -r, a node with others below it is refused.
outcome<> check_is_alone(shell& in, const std::string& path) {
    subtree_walk nodes{in.server(), path};
    auto counted = nodes.for_each(check_nothing);
    if (counted && nodes.count() > 1) {
        return misused(fmt::format(
            "{} has {} {}; -r takes them along",
            path,
            nodes.count() - 1,
            nodes.count() == 2 ? "descendant" : "descendants"
        ));
    }
    return counted;
}

/// Lists the whole subtree before anything is changed.
outcome<> list(shell& in, const std::string& path, node_list& into, node_check check) {
    progress found{in, "found"};
    auto listed = subtree_walk{in.server(), path}.for_each([&](const listed_node& node) {
        into.add(node);
        found.show(into.count());
        return check(node);
    });
    return listed ? into.rewind() : listed;
}

node_source nodes_of(node_list& listed) {
    return [&listed] {
        return listed.next();
    };
}

/// @return how many nodes were written
outcome<std::size_t> copy_nodes(
    shell& in,
    const node_source& nodes,
    const std::string& from,
    const std::string& to,
    bool overwrites
) {
    subtree_writer writer{in.server(), overwrites};
    progress written{in, "copied", expected_count(in, from)};
    std::size_t ephemeral_count = 0;
    auto copied = read_contents(
        in.server(),
        nodes,
        true,
        [&](const listed_node& node, std::optional<node_contents> contents) -> outcome<> {
            if (contents->mode.what == node_mode::kind::ephemeral) {
                ++ephemeral_count;
                return {};
            }
            auto added =
                writer.add(path_below(to, relative_path(node.path, from)), *std::move(contents));
            written.show(writer.written_count());
            // Where the first one is refused because it is there, the others must not be written
            // below it.
            const bool is_checked = node.depth == 0 && !overwrites;
            return added && is_checked ? writer.finish() : added;
        }
    );
    if (copied) {
        copied = writer.finish();
    }
    if (!copied) {
        return unexpected{copied.error()};
    }
    if (ephemeral_count > 0) {
        in.output().remark(fmt::format(
            "skipped {} ephemeral nodes: they belong to the sessions that created them",
            ephemeral_count
        ));
    }
    return writer.written_count();
}

/// One transaction that creates all and removes all, if they are few and small.
outcome<std::optional<operation::commit>>
atomic_move(shell& in, node_list& listed, const std::string& from, const std::string& to) {
    client::transaction steps;
    std::size_t size = 0;
    bool is_possible = listed.count() <= atomic_nodes_max;
    if (is_possible) {
        auto read = read_contents(
            in.server(),
            nodes_of(listed),
            true,
            [&](const listed_node& node,
                const std::optional<node_contents>& contents) -> outcome<> {
                const std::string relative = relative_path(node.path, from);
                size += contents->data.size() + 2 * (to.size() + relative.size());
                client::create_options options = create_options_for(contents->mode);
                options.with_acl(contents->access);
                steps.create(
                    path_below(to, relative),
                    contents->is_null ? client::data_view{} : client::data_view{contents->data},
                    options
                );
                return {};
            }
        );
        if (!read) {
            return unexpected{read.error()};
        }
        is_possible = size <= atomic_size_max && steps.size() == listed.count();
    }
    if (auto again = listed.rewind(); !again) {
        return unexpected{again.error()};
    }
    if (!is_possible) {
        return std::optional<operation::commit>{};
    }
    children_first removed{nodes_of(listed)};
    for (auto node = removed.next(); node && *node; node = removed.next()) {
        steps.remove((*node)->path, (*node)->stat.version);
    }
    return std::optional{operation::commit{std::move(steps)}};
}

/// @param removed_count  grows by the number of nodes
outcome<>
remove_shown(shell& in, node_source nodes, std::size_t expected_count, std::size_t& removed_count) {
    children_first deletable{std::move(nodes)};
    progress removed{in, "removed", expected_count};
    const std::size_t before = removed_count;
    return remove_nodes(
        in.server(),
        [&deletable] { return deletable.next(); },
        removal_batch_count,
        [&](std::size_t count) {
            removed_count = before + count;
            removed.show(count);
        }
    );
}

} // namespace

outcome<> copy(shell& in, const arguments& given) {
    const std::string& from = given.word(0);
    const std::string& to = given.word(1);
    if (auto possible = check_places(from, to); !possible) {
        return possible;
    }
    if (!given.has("r")) {
        if (auto alone = check_is_alone(in, from); !alone) {
            return alone;
        }
    }
    subtree_walk walk{in.server(), from, given.has("r") ? subtree_walk::no_depth_limit : 0};
    node_source nodes = [&walk] {
        return walk.next();
    };
    node_list listed;
    if (path::is_at_or_below(from, to)) { // what is written may stand where we still have to read
        if (auto done = list(in, from, listed, check_nothing); !done) {
            return done;
        }
        nodes = nodes_of(listed);
    }
    const auto count = copy_nodes(in, nodes, from, to, given.has("f"));
    if (!count) {
        return unexpected{count.error()};
    }
    in.print(answer::done{fmt::format("copied {} nodes to {}", *count, to)});
    return {};
}

outcome<> move(shell& in, const arguments& given) {
    const std::string& from = given.word(0);
    const std::string& to = given.word(1);
    if (auto possible = check_places(from, to); !possible) {
        return possible;
    }
    node_list listed;
    if (auto done = list(in, from, listed, check_is_movable); !done) {
        return done;
    }
    auto atomic = atomic_move(in, listed, from, to);
    if (!atomic) {
        return unexpected{atomic.error()};
    }
    if (*atomic) {
        const auto moved = in.server().ask(*std::move(*atomic));
        if (!moved) {
            return failed_with(moved.error(), fmt::format("{} to {}", from, to));
        }
        in.print(answer::done{fmt::format("moved {} nodes to {} as one", listed.count(), to)});
        return {};
    }
    const auto count = copy_nodes(in, nodes_of(listed), from, to, false);
    if (!count) {
        return unexpected{count.error()};
    }
    if (auto again = listed.rewind(); !again) {
        return again;
    }
    std::size_t removed_count = 0;
    if (auto removed = remove_shown(in, nodes_of(listed), listed.count(), removed_count);
        !removed) {
        return removed;
    }
    in.print(answer::done{fmt::format("copied {} nodes to {}, then removed {}", *count, to, from)});
    return {};
}

outcome<> rm(shell& in, const arguments& given) {
    std::size_t count = 0;
    for (const std::string& path : given.words()) {
        if (path == "/") {
            return misused("/ cannot be deleted; specify nodes below it");
        }
        auto removed = given.has("r") ? outcome<>{} : check_is_alone(in, path);
        if (removed) {
            const std::size_t expected = given.has("r") ? expected_count(in, path) : 1;
            subtree_walk walk{in.server(), path, given.has("r") ? subtree_walk::no_depth_limit : 0};
            removed = remove_shown(
                in, [&walk] { return walk.next(); }, expected, count
            );
        }
        const bool is_missing = !removed && removed.error().code == exit_code::no_node;
        if (!removed && !(is_missing && given.has("f"))) {
            return removed;
        }
    }
    if (given.has("r") && in.output().is_terminal()) { // scripts expect silence
        in.output().remark(fmt::format("removed {} nodes", grouped(count)));
    }
    return {};
}

} // namespace conclave::shell::commands
