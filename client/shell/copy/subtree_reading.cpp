#include "client/shell/copy/subtree_reading.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <optional>
#include <vector>

namespace conclave::shell {

outcome<> check_modes_are_known(const node_server& from, bool is_plain) {
    if (from.shows_modes() || is_plain) {
        return {};
    }
    return failed_because(fmt::format(
        "{} does not tell which znodes are containers or have a TTL, so their copies would never "
        "be deleted. Nothing was copied. To copy without modes and sequence counters, pass -plain",
        from.without_extensions()
    ));
}

outcome<> read_subtree(
    node_server& from,
    const std::string& root,
    function_ref<outcome<>(const std::string& path, const node_contents& contents)> take
) {
    subtree_walk walk{from.session(), root};
    const auto read = [&from](const contents_batch& batch) {
        std::vector<std::string> paths;
        for (const listed_node& node : batch.nodes()) {
            paths.push_back(from.to_server(node.path));
        }
        return from.read(paths, true);
    };
    std::string last;
    const auto take_node = [&](const listed_node& node,
                               const std::optional<node_contents>& contents) -> outcome<> {
        // A parent that was missing for a moment is left out, and so are its new children.
        const bool has_parent =
            !last.empty() && path::is_at_or_below(last, path::parent_of(node.path));
        if (node.depth != 0 && !has_parent) {
            return {};
        }
        last = node.path;
        const auto whole = check_is_whole(contents.value().access, node.path);
        return whole ? take(relative_path(node.path, root), contents.value()) : whole;
    };
    const auto done = read_contents(
        read, [&walk] { return walk.next(); }, take_node
    );
    return done && last.empty() ? failed_with(errc::no_node, root) : done;
}

} // namespace conclave::shell
