#include "client/shell/subtree_removal.hpp"

#include "client/shell/copy/permission_check.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

constexpr std::size_t transactions_under_way = 8;
/// A server closes the connection on a request above jute.maxbuffer, which is 1 MiB by default.
constexpr std::size_t transaction_size_max = std::size_t{512} << 10U;
constexpr std::size_t removal_overhead = 17; // bytes of a delete in a multi, without its path

/// A transaction fails whole, if only because one node has gone: then each node by itself.
outcome<> remove_one_by_one(connection& at, const std::vector<std::string>& paths) {
    std::vector<operation::remove> batch;
    for (const std::string& path : paths) {
        batch.push_back({path});
    }
    const auto replies = at.ask_all(std::move(batch));
    outcome<> all;
    for (std::size_t index = 0; index < paths.size(); ++index) {
        const auto& reply = replies[index];
        if (all && !reply && reply.error() != errc::no_node) {
            all = failed_with(reply.error(), paths[index]);
        }
    }
    return all;
}

operation::commit removal_of(const std::vector<std::string>& paths) {
    client::transaction steps;
    for (const std::string& path : paths) {
        steps.remove(path);
    }
    return {std::move(steps)};
}

/// The nodes of the next transactions, one group for each; no group after the last node.
outcome<std::vector<std::vector<std::string>>>
next_groups(const node_source& from, std::size_t batch_count) {
    std::vector<std::vector<std::string>> groups;
    while (groups.size() < transactions_under_way) {
        std::vector<std::string> paths;
        std::size_t size = 0;
        while (paths.size() < batch_count && size < transaction_size_max) {
            auto node = from();
            if (!node) {
                return unexpected{node.error()};
            }
            if (!*node) {
                break;
            }
            size += (*node)->path.size() + removal_overhead;
            paths.push_back(std::move((*node)->path));
        }
        if (paths.empty()) {
            break;
        }
        groups.push_back(std::move(paths));
    }
    return groups;
}

} // namespace

outcome<> remove_nodes(
    connection& at,
    const node_source& from,
    std::size_t batch_count,
    const progress_callback& progress
) {
    outcome<> all;
    for (std::size_t begun = 0;;) {
        const auto groups = next_groups(from, batch_count);
        if (!groups) {
            return unexpected{groups.error()};
        }
        if (groups->empty()) {
            return all;
        }
        std::vector<operation::commit> batch;
        for (const std::vector<std::string>& paths : *groups) {
            batch.push_back(removal_of(paths));
            begun += paths.size();
        }
        const auto replies = at.ask_all(std::move(batch));
        for (std::size_t index = 0; index < groups->size(); ++index) {
            if (replies[index]) {
                continue;
            }
            if (replies[index].error() == std::errc::interrupted) {
                return failed_with(replies[index].error(), {});
            }
            const auto removed = remove_one_by_one(at, (*groups)[index]);
            if (all && !removed) {
                all = removed;
            }
        }
        if (progress) {
            progress(begun);
        }
    }
}

outcome<node_list>
plan_removal(node_server& at, const std::string& root, const progress_callback& progress) {
    if (is_reserved(at.to_server(root))) {
        return misused(fmt::format("{} cannot be deleted; specify nodes below it", root));
    }
    subtree_walk walk{at.session(), root};
    children_first nodes{[&walk] {
        return walk.next();
    }};
    permission_check rights{at};
    node_list listed;
    outcome<> done;
    for (auto next = nodes.next(); done && (!next || *next); next = nodes.next()) {
        if (!next) {
            return unexpected{next.error()};
        }
        const std::string path = at.to_server((*next)->path);
        rights.require(std::string{path::parent_of(path)}, permission::remove, path);
        if ((*next)->is_closed) {
            rights.require_leaf(path);
        }
        listed.add(**next);
        if (progress) {
            progress(listed.count());
        }
        done = rights.advance();
    }
    done = done ? rights.finish() : done;
    done = done ? listed.rewind() : done;
    return done ? outcome<node_list>{std::move(listed)} : unexpected{done.error()};
}

outcome<> remove_subtree(shell& in, const std::string& root, std::size_t batch_count) {
    node_server at{in};
    auto listed = plan_removal(at, root);
    if (!listed) {
        return unexpected{listed.error()};
    }
    return remove_nodes(
        in.server(), [&listed] { return listed->next(); }, batch_count
    );
}

} // namespace conclave::shell
