#include "server/core/zookeeper/service/reads.hpp"

#include "server/core/zookeeper/service/request_path.hpp"
#include "server/core/zookeeper/tree/reach.hpp"
#include "server/core/zookeeper/tree/reserved.hpp"

#include <conclave/path.hpp>

namespace conclave::zookeeper {

namespace {

using session::watch_kind;
using session::watch_selection;

errc exists(reading& read, const read_request& request) {
    if (request.path.find('\0') != bytes_view::npos) {
        return errc::bad_arguments;
    }
    if (!read.reaches(node_path(request.path), access::reach::existence)) {
        return errc::no_auth;
    }
    const auto node = read.find(node_path(request.path));
    if (node && !read.may(*node, permission::read)) {
        return errc::no_auth;
    }
    if (request.watch && !read.try_watch(request.path, watch_kind::data)) {
        return errc::quota_exceeded;
    }
    if (!node) {
        return errc::no_node;
    }
    read.to(node->to_stat());
    return errc::ok;
}

errc get_acl(reading& read, const path_request& request) {
    const result<tree::node_view> node =
        read.node_at(node_path(request.path), permission::read | permission::admin);
    if (!node) {
        return node.error();
    }
    tree::append_acl(read.out, node->acl, !read.may(*node, permission::admin));
    read.to(node->to_stat());
    return errc::ok;
}

/// Writes a `get_node_response`.
errc get_node(reading& read, const get_node_request& request) {
    const result<tree::node_view> node = read.node_at(
        request.path, request.wants_data ? permission::read : permission::read | permission::admin
    );
    if (!node) {
        return node.error();
    }
    tree::append_acl(read.out, node->acl, !read.may(*node, permission::admin));
    read.to(
        request.wants_data ? node->data : std::nullopt,
        node->to_stat(),
        node->head.life(),
        node->head.next_sequence()
    );
    return errc::ok;
}

errc who_am_i(reading& read) {
    read.to(static_cast<std::int32_t>(read.from.who.size()));
    for (const identity& each : read.from.who) {
        const bytes_view id{each.id};
        read.to(each.scheme, each.scheme == "digest" ? id.substr(0, id.find(':')) : id);
    }
    return errc::ok;
}

errc add_watch(reading& read, const watch_request& request) {
    constexpr std::int32_t persistent = 0;
    constexpr std::int32_t recursive = 1;
    if (request.kind != persistent && request.kind != recursive) {
        return errc::marshalling_error;
    }
    const bytes_view path = request.path.value_or(bytes_view{});
    if (!read.reaches(node_path(path), access::reach::existence)) {
        return errc::no_auth;
    }
    const auto kind = request.kind == persistent ? watch_kind::persistent : watch_kind::recursive;
    if (!read.try_watch(path, kind)) {
        return errc::quota_exceeded;
    }
    read.to(std::int32_t{0});
    return errc::ok;
}

errc check_or_remove_watches(reading& read, const watch_request& request, bool remove) {
    const auto which = static_cast<watch_selection>(request.kind);
    const bool is_known = which >= watch_selection::child && which <= watch_selection::recursive;
    if (!is_known) {
        return errc::marshalling_error;
    }
    const bytes_view path = request.path.value_or(bytes_view{});
    const bool found = remove ? read.context.watches.remove(read.from.id, path, which)
                              : read.context.watches.contains(read.from.id, path, which);
    return found ? errc::ok : errc::no_watcher;
}

/// Decodes the body as `Request` and calls `answer` with it.
template <class Request, class Answer>
errc with(bytes_view body, Answer answer) {
    const std::optional<Request> request = decoded<Request>(body);
    return request ? answer(*request) : errc::marshalling_error;
}

} // namespace

std::optional<tree::node_view> reading::find(bytes_view path) {
    const std::optional<tree::node_view> node = context.nodes.find(path);
    node_steps += path.size() / rows::path_bytes_per_step +
                  (node ? node->data.value_or("").size() / rows::bytes_per_step : 0);
    return node;
}

bool reading::reaches(bytes_view path, access::reach needed) {
    node_steps += tree::steps_of_reach(from.who, context.access);
    return tree::reach_of(context.nodes, path, from.who, context.access) >= needed;
}

bool reading::may(const tree::node_view& node, std::int32_t needed) {
    node_steps += tree::steps_of_acl(node.acl);
    return tree::is_allowed(node.acl, needed, from.who, context.access);
}

result<tree::node_view> reading::node_at(bytes_view path, std::int32_t needed) {
    if (!reaches(path, access::reach::reading)) {
        return unexpected{errc::no_auth};
    }
    const std::optional<tree::node_view> node = find(path);
    if (!node) {
        return unexpected{errc::no_node};
    }
    if (!may(*node, needed)) {
        return unexpected{errc::no_auth};
    }
    return *node;
}

bool reading::try_watch(bytes_view path, watch_kind kind) const {
    const bool is_admitted = !context.budgets.limits_watches() ||
                             context.watches.contains(from.id, path, watch_selection::any) ||
                             context.budgets.admits_watch(path, context.now);
    if (is_admitted) {
        context.watches.add(from.id, path, kind);
    }
    return is_admitted;
}

errc get_data(reading& read, const read_request& request) {
    const result<tree::node_view> node = read.node_at(node_path(request.path), permission::read);
    if (!node) {
        return node.error();
    }
    if (request.watch && !read.try_watch(request.path, watch_kind::data)) {
        return errc::quota_exceeded;
    }
    read.to(node->data, node->to_stat());
    return errc::ok;
}

/// A change leaves its zxid in the node, or in the parent of a node that is gone. The statistics of
/// quotas change without that trace.
bool may_see_part(const tree::tree& nodes, opcode type, bytes_view body, zxid partial) {
    constexpr int level_count_max = 16;
    const bool reads_one_node = type == opcode::exists || type == opcode::get_data ||
                                type == opcode::get_children || type == opcode::get_children2 ||
                                type == opcode::get_acl;
    if (!reads_one_node) {
        return type != opcode::ping;
    }
    bytes_view path = node_path(path_of_request(type, body));
    if (path.starts_with(tree::quota_path) || !path::is_valid(path)) {
        return true;
    }
    for (int level = 0; level < level_count_max; ++level, path = path::parent_of(path)) {
        if (const std::optional<tree::node_view> node = nodes.find(path)) {
            return node->head.pzxid == partial || node->head.mzxid == partial;
        }
    }
    return true;
}

errc execute_read(reading& read, opcode type, bytes_view body) {
    switch (type) {
    case opcode::ping:
        return errc::ok;
    case opcode::exists:
        return with<read_request>(body, [&](const auto& request) { return exists(read, request); });
    case opcode::get_data:
        return with<read_request>(body, [&](const auto& request) {
            if (request.path == extensions_path) {
                read.to(bytes_view{}, stat{});
                return errc::ok;
            }
            return get_data(read, request);
        });
    case opcode::get_node:
        return with<get_node_request>(body, [&](const auto& request) {
            return get_node(read, request);
        });
    case opcode::get_acl:
        return with<path_request>(body, [&](const auto& request) {
            return get_acl(read, request);
        });
    case opcode::who_am_i:
        return who_am_i(read);
    case opcode::add_watch:
        return with<watch_request>(body, [&](const auto& request) {
            return add_watch(read, request);
        });
    case opcode::check_watches:
    case opcode::remove_watches:
        return with<watch_request>(body, [&](const auto& request) {
            return check_or_remove_watches(read, request, type == opcode::remove_watches);
        });
    default: // a long read that cannot be decoded
        return errc::marshalling_error;
    }
}

} // namespace conclave::zookeeper
