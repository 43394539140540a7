/// Of /v1, what reads nodes: data, children, ACLs.
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"

#include <conclave/path.hpp>

#include <nlohmann/json.hpp>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

zookeeper::node_reader reader_of(const route_context& context, const routed_request& asked) {
    return {asked.by.who, context.access};
}

struct node_facts {
    result<zookeeper::node_copy> read;
    std::optional<quota_facts> quota;
};

/// The quota that the node falls under.
std::optional<quota_facts> quota_over(const tree::tree& nodes, bytes_view path) {
    return nodes.has_quotas() ? nodes.quota_of(path).transform(facts_of_quota) : std::nullopt;
}

void get_node(const route_context& context, const routed_request& asked) {
    const std::optional<bytes> path = node_path_of(asked);
    if (!path) {
        return;
    }
    const bool is_raw = asked.asked().has_flag("raw");
    context.core.ask(
        [path = *path, by = reader_of(context, asked)](server_view& view, replica::instant) {
            const tree::tree& nodes = view.zookeeper().nodes();
            return node_facts{zookeeper::read_node(nodes, by, path), quota_over(nodes, path)};
        },
        [asked, path = *path, is_raw](const node_facts& facts) {
            const result<zookeeper::node_copy>& read = facts.read;
            if (!read) {
                return respond_error(asked, read.error(), path);
            }
            if (is_raw) {
                return asked.exchange->respond(
                    {200, "application/octet-stream", read->data.value_or(bytes{}), {}}
                );
            }
            json told{
                {"path", path},
                {"data", data_json(read->data)},
                {"stat", stat_json(read->about)},
                {"quota", facts.quota ? quota_json(*facts.quota) : json(nullptr)}};
            add_metadata(told, read->life, read->next_sequence);
            respond_json(asked, told);
        }
    );
}

void get_children(const route_context& context, const routed_request& asked) {
    constexpr std::size_t size_max = std::size_t{1} << 20U;
    constexpr std::size_t slice = 64;
    const std::optional<bytes> path = node_path_of(asked);
    if (!path) {
        return;
    }
    const auto limit = page_limit(asked);
    if (!limit) {
        return;
    }
    zookeeper::children_reading reading;
    reading.path = *path;
    reading.after = asked.asked().parameter("after").value_or("");
    reading.prefix = asked.asked().parameter("prefix").value_or("");
    reading.count_max = static_cast<std::size_t>(*limit);
    reading.size_max = size_max;
    reading.with_stat = asked.asked().has_flag("stat");
    reading.with_data = asked.asked().has_flag("data");
    context.core.ask_in_slices(
        std::move(reading),
        [by = reader_of(context, asked)](
            zookeeper::children_reading& state, server_view& view, replica::instant
        ) { return state.step(view.zookeeper().nodes(), by, slice); },
        [asked](const zookeeper::children_reading& read) {
            if (read.failed != errc::ok) {
                return respond_error(asked, read.failed, read.path);
            }
            respond_json(asked, children_json(read));
        }
    );
}

void get_acl(const route_context& context, const routed_request& asked) {
    const std::optional<bytes> path = node_path_of(asked);
    if (!path) {
        return;
    }
    context.core.ask(
        [path = *path, by = reader_of(context, asked)](server_view& view, replica::instant) {
            return zookeeper::read_acl(view.zookeeper().nodes(), by, path);
        },
        [asked, path = *path](const result<zookeeper::acl_copy>& read) {
            if (!read) {
                return respond_error(asked, read.error(), path);
            }
            json told = acl_json(*read);
            told["path"] = path;
            respond_json(asked, told);
        }
    );
}

} // namespace

void add_node_routes(route_table& to, const route_context& context) {
    const auto add = [&](bytes_view path, auto serve) {
        to.add({"GET", bytes{path}, operation::read_node, context.serving(serve)});
    };
    add("/v1/znodes/*", get_node);
    add("/v1/children/*", get_children);
    add("/v1/acls/*", get_acl);
}

} // namespace conclave::admin
