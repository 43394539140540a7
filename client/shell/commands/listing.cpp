/// What is below a node.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/options.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_walk.hpp"

#include <conclave/path.hpp>

#include <algorithm>

namespace conclave::shell::commands {

namespace operation = client::operation;

namespace {

/// The children of a node, then the subtree of each child in the same way: the order of zkCli.sh,
/// which goes no further than to the first node that it may not list.
outcome<> ls_recursively(shell& in, const std::string& path) {
    std::string closed;
    const auto print = [&in, &closed](const listed_node& node) -> outcome<> {
        if (node.is_closed && in.is_zkcli()) {
            return failed_with(make_error_code(errc::no_auth), node.path);
        }
        if (node.depth == 0) {
            in.print(answer::found_path{node.path});
        }
        if (node.is_closed && closed.empty()) {
            closed = node.path;
        }
        if (node.children) {
            for (const std::string& name : *node.children) {
                in.print(answer::found_path{path::join(node.path, name)});
            }
        }
        return {};
    };
    if (auto done = subtree_walk{in.server(), path}.for_each(print); !done) {
        return done;
    }
    return closed.empty() ? outcome<>{} : failed_with(make_error_code(errc::no_auth), closed);
}

} // namespace

outcome<> ls(shell& in, const arguments& given) {
    const std::string& path = given.word(0);
    if (given.has("R")) {
        return ls_recursively(in, path);
    }
    auto found = read_node<operation::get_children, operation::get_children_and_watch>(
        in, path, watch_target::children, wants_watch(in, given, "ls [-w] path")
    );
    if (!found) {
        return unexpected{found.error()};
    }
    std::sort(found->names.begin(), found->names.end());
    in.print(answer::name_list{
        std::move(found->names), given.has("s") ? std::optional{found->stat} : std::nullopt});
    return {};
}

outcome<> get_all_children_number(shell& in, const arguments& given) {
    const auto count = in.server().ask(operation::get_all_children_number{given.word(0)});
    if (!count) {
        return failed_with(count.error(), given.word(0));
    }
    in.print(answer::number{"descendant_count", *count});
    return {};
}

outcome<> get_ephemerals(shell& in, const arguments& given) {
    const std::string prefix = given.count() > 0 ? given.word(0) : "/";
    auto paths = in.server().ask(operation::get_ephemerals{prefix});
    if (!paths) {
        return failed_with(paths.error(), prefix);
    }
    std::sort(paths->begin(), paths->end());
    in.print(answer::name_list{*std::move(paths), std::nullopt});
    return {};
}

} // namespace conclave::shell::commands
