/// Subtrees that are copied or moved.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/planned_copy.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/copy/copy_steps.hpp"
#include "client/shell/copy/source_removal.hpp"
#include "client/shell/copy/subtree_reading.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_removal.hpp"

#include <conclave/path.hpp>
#include <conclave/shell_word.hpp>

#include <fmt/format.h>

namespace conclave::shell::commands {

namespace {

outcome<> check_places(const std::string& from, const std::string& to, bool overwrites) {
    if (path::is_at_or_below(to, from)) {
        return misused(
            fmt::format("the destination {} is {} itself or one of its descendants", to, from)
        );
    }
    return to == "/" && !overwrites ? failed_with(errc::node_exists, to) : outcome<>{};
}

/// Reads the whole source before anything is written, so the destination may lie above it.
outcome<> read_source(shell& in, const copy_order& order, const std::string& from, bool moves) {
    progress found{in, "read", expected_count(in, from)};
    const auto take = [&](const std::string& path, const node_contents& contents) -> outcome<> {
        if (moves && contents.mode.what == node_mode::kind::ephemeral) {
            return misused(fmt::format(
                "{} is ephemeral and cannot be moved: it belongs to the session that created it",
                path.empty() ? from : path::join(from, path)
            ));
        }
        order.nodes.add(path, contents);
        found.show(order.nodes.count());
        return {};
    };
    const auto read = read_subtree(order.server, from, take);
    return read ? order.nodes.finish() : read;
}

outcome<> check_can_move(node_server& server, const std::string& from, const std::string& to) {
    auto possible = check_places(from, to, false);
    possible = possible ? server.learn_limits(server.to_server(to)) : possible;
    if (possible && !server.takes_extensions()) {
        return failed_because(fmt::format(
            "{} cannot move znodes with their modes and counters, nor delete only the znodes that "
            "were copied. Nothing was changed. Stop the writers, then use cp -r and rm -r",
            server.without_extensions()
        ));
    }
    const auto removal = possible ? plan_removal(server, from) : unexpected{possible.error()};
    return removal ? outcome<>{} : unexpected{removal.error()};
}

outcome<> copy_then_remove(shell& in, const copy_order& order, copy_plan& plan) {
    const std::string& from = order.source_name;
    const std::string to = order.server.to_user(order.root);
    const std::string unfinished = fmt::format(
        "{0} is unchanged. To finish, stop the writers of both paths, then run cp -r -f {0} {1} "
        "and rm -r {0}",
        shell_word(from),
        shell_word(to)
    );
    if (auto copied = write_copy(in, order, plan, unfinished); !copied) {
        return copied;
    }
    progress removed{in, "removed", plan.node_count};
    std::size_t changed_count = 0;
    std::size_t deleted_count = 0;
    const auto done = remove_source(
        order,
        order.server.to_server(from),
        [&](std::size_t count) { removed.show(count); },
        [&](const std::string& path, bool is_deleted) {
            ++(is_deleted ? deleted_count : changed_count);
            in.output().remark(
                fmt::format("{} during the move: {}", is_deleted ? "deleted" : "changed", path)
            );
        }
    );
    // Applications may use the copy by now, so the advice must not overwrite all of it.
    const std::string advice = fmt::format(
        "{1} has all znodes as they were copied. Stop the writers of {0}, apply their changes to "
        "{1} (diff {0} {1} compares the two), then delete the rest with rm -r -f {0}",
        shell_word(from),
        shell_word(to)
    );
    if (!done) {
        return with_sequel(done.error(), advice);
    }
    if (changed_count + deleted_count != 0) {
        return failed_as(
            exit_code::conflict,
            fmt::format(
                "other clients changed {} and deleted {} znodes during the move. Changed znodes "
                "stay in {}, and the copies of deleted ones in {}. {}",
                changed_count,
                deleted_count,
                from,
                to,
                advice
            )
        );
    }
    in.print(answer::done{
        fmt::format("copied {} nodes to {}, then removed {}", plan.node_count, to, from)});
    return {};
}

} // namespace

outcome<> copy(shell& in, const arguments& given) {
    const std::string& from = given.word(0);
    const std::string& to = given.word(1);
    node_server server{in};
    node_spool nodes;
    const auto existing = given.has("f") ? existing_nodes::overwrite : existing_nodes::refuse;
    const copy_order order{server, nodes, from, server.to_server(to), existing, given.has("plain")};
    auto done = check_places(from, to, given.has("f"));
    done = done && !given.has("r") ? check_is_alone(in.server(), from) : done;
    done = done ? server.learn_limits(order.root) : done;
    done = done ? check_modes_are_known(server, order.is_plain) : done;
    done = done ? read_source(in, order, from, false) : done;
    auto plan = done ? check_copy(in, order) : unexpected{done.error()};
    if (!plan) {
        return unexpected{plan.error()};
    }
    done = write_copy(in, order, *plan, "To finish it, run the command again with -f");
    if (done) {
        in.print(answer::done{fmt::format("copied {} nodes to {}", plan->node_count, to)});
    }
    return done;
}

outcome<> move(shell& in, const arguments& given) {
    const std::string& from = given.word(0);
    const std::string& to = given.word(1);
    node_server server{in};
    node_spool nodes;
    const copy_order order{server, nodes, from, server.to_server(to)};
    auto done = check_can_move(server, from, to);
    done = done ? read_source(in, order, from, true) : done;
    auto plan = done ? check_copy(in, order) : unexpected{done.error()};
    if (!plan) {
        return unexpected{plan.error()};
    }
    const auto is_moved = try_atomic_move(order, *plan, server.to_server(from));
    if (!is_moved) {
        const bool is_in_doubt = is_moved.error().error.category() != protocol_category() ||
                                 is_moved.error().code == exit_code::not_connected;
        return with_sequel(
            is_moved.error(),
            is_in_doubt ? "Either all znodes were moved, or none"
                        : "Another client was at work. Nothing was moved"
        );
    }
    if (!*is_moved) {
        return copy_then_remove(in, order, *plan);
    }
    in.print(answer::done{fmt::format("moved {} nodes to {} as one", plan->node_count, to)});
    return {};
}

} // namespace conclave::shell::commands
