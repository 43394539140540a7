/// /v1/sizes: the largest subtrees of znodes, and the largest prefixes of keys.
#include "server/core/etcd/kv/state/inspection.hpp"
#include "server/core/zookeeper/tree/node_walk.hpp"
#include "server/ports/admin/facts/size_tally.hpp"
#include "server/ports/admin/routing/api_json.hpp"
#include "server/ports/admin/routing/route_context.hpp"
#include "server/ports/admin/view/visible_names.hpp"

#include <conclave/path.hpp>

#include <nlohmann/json.hpp>

namespace conclave::admin {

namespace {

using json = nlohmann::ordered_json;

constexpr std::size_t steps_per_slice = 1000;

/// It reads the state in slices, so its answer is no snapshot.
struct size_question {
    caller by;
    bytes root;
    size_tally tally;
    std::optional<tree::node_walk> walk{}; ///< nothing: it is about keys
    kv::change_place next_change{};
    bool is_refused = false;
    bool has_hidden = false;
    json store{};

    bool step(server_view& view, replica::instant /*now*/) {
        visible_names visible{view, by};
        is_refused = walk ? !may_see_nodes(view.protections(), by) || !visible.shows(root)
                          : !visible.shows_keys();
        const bool is_complete =
            is_refused || (walk ? count_nodes(view, visible) : count_keys(view));
        if (is_complete && !is_refused) {
            describe_store(view);
        }
        return is_complete;
    }

    bool count_nodes(const server_view& view, visible_names& visible) {
        std::size_t steps = steps_per_slice;
        return walk->work(
            view.zookeeper().nodes(),
            [&](bytes_view path, const tree::node_view& node) {
                tally.add(path, {1, std::ssize(path) + std::ssize(node.acl) + node.data_size(), 0});
                if (node.head.num_children > 0 && !visible.shows(path::join(path, "child"))) {
                    walk->skip_children();
                    has_hidden = true;
                }
                rows::spend(
                    steps, 2 + static_cast<std::size_t>(node.data_size()) / rows::bytes_per_step
                );
                return steps != 0;
            }
        );
    }

    bool count_keys(const server_view& view) {
        std::size_t steps = steps_per_slice;
        const kv::inspection keys{view.etcd().keys()};
        keys.for_each_change_size(
            next_change,
            [&](const kv::change_place& at, bytes_view key, std::size_t size) {
                next_change = {at.revision, at.sub + 1};
                if (key.starts_with(root)) {
                    const auto stored = static_cast<std::int64_t>(size);
                    tally.add(
                        key,
                        keys.is_live(at, key) ? size_total{1, stored, 0} : size_total{0, 0, stored}
                    );
                }
                rows::spend(steps, 3 + key.size() / rows::path_bytes_per_step);
                return steps != 0;
            }
        );
        return steps != 0;
    }

    void describe_store(const server_view& view) {
        if (walk) {
            store["quotas"] = json::array();
            std::ranges::transform(
                view.quotas(by), std::back_inserter(store["quotas"]), quota_json
            );
            return;
        }
        const etcd::service& keys = view.etcd();
        store = {
            {"quota_used_bytes", keys.quota().used_size()},
            {"quota_bytes", keys.configured().quota},
            {"has_space_alarm", keys.quota().has_alarm()},
            {"lease_count", keys.leases().count()}};
    }
};

json total_json(bytes_view name, const size_total& of) {
    return {
        {"name", data_json(bytes{name})},
        {"count", of.count},
        {"live_bytes", of.live_size},
        {"history_bytes", of.history_size}};
}

void answer(const routed_request& asked, const size_question& done, std::size_t count_max) {
    if (done.is_refused) {
        return done.walk ? respond_error(asked, errc::no_auth, done.root)
                         : asked.exchange->respond(refusal_of_keys());
    }
    if (done.walk && done.tally.total().count == 0) {
        return respond_error(asked, errc::no_node, done.root);
    }
    json told{
        {"total", total_json(done.root, done.tally.total())},
        {"largest", json::array()},
        {"is_exact", done.tally.is_exact()},
        {"has_hidden", done.has_hidden}};
    for (const auto& [name, each] : done.tally.largest(count_max)) {
        told["largest"].push_back(total_json(name, each));
    }
    told.update(done.store);
    respond_json(asked, told);
}

void get_sizes(const route_context& context, const routed_request& asked) {
    constexpr std::int64_t depth_max = 16;
    const auto limit = page_limit(asked);
    const auto depth = limit ? number_parameter(asked, "depth", 1, depth_max, 1) : std::nullopt;
    if (!depth) {
        return;
    }
    const std::optional<bytes_view> path = asked.asked().parameter("path");
    const std::optional<bytes_view> prefix = asked.asked().parameter("prefix");
    if (path.has_value() == prefix.has_value() || (path && !path::is_valid(*path))) {
        return asked.exchange->respond(
            problem(400, "give either the path of a znode, or a prefix of keys, which may be empty")
        );
    }
    const bytes root{path ? *path : *prefix};
    const auto kind = path ? size_tally::names::paths : size_tally::names::keys;
    size_question question{asked.by, root, {kind, root, static_cast<std::size_t>(*depth)}};
    if (path) {
        question.walk.emplace(root);
    }
    context.core.ask_in_slices(
        std::move(question),
        &size_question::step,
        [asked, count_max = static_cast<std::size_t>(*limit)](const size_question& done) {
            answer(asked, done, count_max);
        }
    );
}

} // namespace

void add_size_route(route_table& to, const route_context& context) {
    to.add({"GET", "/v1/sizes", operation::read_status, context.serving(get_sizes)});
}

} // namespace conclave::admin
