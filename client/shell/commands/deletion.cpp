/// Subtrees that go.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_removal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

namespace conclave::shell::commands {

namespace {

outcome<node_list> plan_rm(shell& in, const std::string& path, bool is_recursive) {
    if (auto alone = is_recursive ? outcome<>{} : check_is_alone(in.server(), path); !alone) {
        return unexpected{alone.error()};
    }
    node_server server{in};
    progress found{in, "found", is_recursive ? expected_count(in, path) : 1};
    return plan_removal(server, path, [&found](std::size_t count) { found.show(count); });
}

} // namespace

outcome<> rm(shell& in, const arguments& given) {
    if (std::ranges::count(given.words(), "/") != 0) {
        return misused("/ cannot be deleted; specify nodes below it");
    }
    std::size_t count = 0;
    for (const std::string& path : given.words()) {
        auto listed = plan_rm(in, path, given.has("r"));
        if (!listed && listed.error().code == exit_code::no_node && given.has("f")) {
            continue;
        }
        if (!listed) {
            return unexpected{listed.error()};
        }
        progress shown{in, "removed", listed->count()};
        auto removed = remove_nodes(
            in.server(),
            [&listed] { return listed->next(); },
            removal_batch_count,
            [&shown](std::size_t done) { shown.show(done); }
        );
        if (!removed) {
            return removed;
        }
        count += listed->count();
    }
    if (given.has("r") && in.output().is_terminal()) { // scripts expect silence
        in.output().remark(fmt::format("removed {} nodes", fmt::group_digits(count)));
    }
    return {};
}

outcome<> delete_all(shell& in, const arguments& given) {
    const auto batch = given.number(
        "b", 1, std::numeric_limits<std::int32_t>::max(), "-b argument must be an int value"
    );
    if (!batch) {
        return unexpected{batch.error()};
    }
    const auto count = static_cast<std::size_t>(batch->value_or(removal_batch_count));
    auto removed = remove_subtree(in, given.word(0), count);
    const bool has_left_some = !removed && (removed.error().code == exit_code::conflict ||
                                            removed.error().code == exit_code::usage ||
                                            removed.error().code == exit_code::not_permitted);
    if (has_left_some && in.is_zkcli()) {
        in.output().remark("Failed to delete some node(s) in the subtree!");
        return {};
    }
    return removed;
}

} // namespace conclave::shell::commands
