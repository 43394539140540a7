#include "client/shell/subtree_removal.hpp"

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

outcome<> remove_subtree(connection& at, const std::string& root, std::size_t batch_count) {
    subtree_walk nodes{at, root};
    children_first deletable{[&nodes] {
        return nodes.next();
    }};
    return remove_nodes(
        at, [&deletable] { return deletable.next(); }, batch_count
    );
}

} // namespace conclave::shell
