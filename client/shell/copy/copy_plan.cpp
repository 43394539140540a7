#include "client/shell/copy/copy_plan.hpp"

#include "client/shell/copy/copy_steps.hpp"
#include "client/shell/copy/permission_check.hpp"
#include "client/shell/copy/quota_check.hpp"
#include "client/shell/copy/surplus.hpp"

#include <conclave/path.hpp>
#include <conclave/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace conclave::shell {

namespace {

bool is_ephemeral(const node_contents& node) {
    return node.mode.what == node_mode::kind::ephemeral;
}

/// Decides about each node of the source, in the order of a walk.
class planner {
public:
    planner(const copy_order& order, permission_check& rights, quota_check& quotas, copy_plan& into)
        : order_(order), server_(order.server), rights_(rights), quotas_(quotas), plan_(into) {}

    outcome<> add(spooled_node node) {
        constexpr std::size_t count_max = 512;
        constexpr std::size_t size_max = std::size_t{8} << 20U;
        waiting_size_ += node.contents.data.size();
        waiting_.push_back(std::move(node));
        // The root goes alone: if it is missing, nothing below it needs to be looked up.
        const bool is_due =
            plan_.nodes.empty() || waiting_.size() == count_max || waiting_size_ > size_max;
        return is_due ? decide_waiting() : outcome<>{};
    }

    outcome<> finish() {
        auto done = decide_waiting();
        while (done && !open_.empty()) {
            done = close_last();
        }
        return done;
    }

private:
    /// A node whose descendants may still come.
    struct open_node {
        std::string path;
        std::optional<std::size_t> index; ///< in the plan; nothing if the source lacks the node
        std::size_t number = 0;           ///< in the source
        existing_node anchor;             ///< itself or its nearest ancestor that exists
        std::optional<client::acl> new_acl{};
        bool knows_counter = false;
        std::uint32_t wanted_counter = 0;
        std::uint32_t present_counter = 0;
        bool has_numbered_child = false;
        std::vector<std::size_t> created{}; ///< the indexes of its new children

        [[nodiscard]] bool exists() const { return anchor.path == path; }
    };

    outcome<> decide_waiting() {
        const auto absent = std::ranges::find_if_not(open_, &open_node::exists);
        const std::string absent_path = absent == open_.end() ? "" : absent->path;
        const auto may_exist = [&](const std::string& path) {
            return absent_path.empty() || !path::is_at_or_below(path, absent_path);
        };
        std::vector<std::string> paths;
        for (const spooled_node& node : waiting_) {
            if (std::string path = order_.path_of(node); may_exist(path)) {
                paths.push_back(std::move(path));
            }
        }
        const auto found = server_.read(paths, false);
        auto next = found.begin();
        for (const spooled_node& node : std::exchange(waiting_, {})) {
            const std::string path = order_.path_of(node);
            const outcome<node_contents>* const there = may_exist(path) ? &*next++ : nullptr;
            if (auto done = decide(path, node, there); !done) {
                return done;
            }
        }
        waiting_size_ = 0;
        const auto allowed = rights_.advance();
        return allowed ? server_.poll() : allowed;
    }

    /// @param there  the node at the destination; null if its ancestor is missing
    outcome<>
    decide(const std::string& path, const spooled_node& node, const outcome<node_contents>* there) {
        plan_.nodes.emplace_back();
        if (path == std::exchange(last_path_, path)) {
            return failed_because(
                fmt::format("{} is in {} twice", server_.to_user(path), order_.source_name)
            );
        }
        while (!open_.empty() && !path::is_at_or_below(path, open_.back().path)) {
            if (auto closed = close_last(); !closed) {
                return closed;
            }
        }
        note_sequence_number(path);
        if (is_ephemeral(node.contents)) {
            ++plan_.ephemeral_count;
            return {};
        }
        if (order_.root == "/" && path::is_at_or_below(path, "/zookeeper")) {
            return {}; // the members and quotas of another ensemble
        }
        if (path != "/" && is_reserved(path)) {
            return misused(fmt::format("{} belongs to the servers, and cannot be written", path));
        }
        if (there != nullptr && !*there && there->error().error != errc::no_node) {
            return unexpected{there->error()};
        }
        return there != nullptr && *there ? overwrite(path, node, **there) : create(path, node);
    }

    /// A source without counters must not hand out the numbers of its children again.
    void note_sequence_number(const std::string& path) {
        const auto number = sequence_number_of(path::name_of(path));
        if (!number || open_.empty() || open_.back().path != path::parent_of(path)) {
            return;
        }
        open_node& parent = open_.back();
        parent.has_numbered_child = true;
        if (!parent.knows_counter) {
            parent.wanted_counter = std::max(parent.wanted_counter, *number + 1);
        }
    }

    outcome<> create(const std::string& path, const spooled_node& node) {
        if (auto found = open_parent(path, node); !found) {
            return found;
        }
        open_node& parent = open_.back();
        if (parent.created.empty()) {
            require_on(parent, permission::create, path);
        }
        parent.created.push_back(plan_.nodes.size() - 1);
        rights_.require_valid(node.contents, parent.anchor.path, path);
        quotas_.note_write(path, 1, std::ssize(node.contents.data));
        plan_.nodes.back().creates = true;
        ++plan_.node_count;
        open(path, node, parent.anchor).new_acl = node.contents.access;
        return {};
    }

    outcome<>
    overwrite(const std::string& path, const spooled_node& node, const node_contents& old) {
        const node_contents& wanted = node.contents;
        const bool is_root =
            server_.to_user(path) == "/"; // it is always there, so never in the way
        if (order_.existing == existing_nodes::refuse && !is_root) {
            return server_.failed(errc::node_exists, path);
        }
        if (is_ephemeral(old)) {
            return failed_as(
                exit_code::conflict,
                fmt::format(
                    "{} is an ephemeral node, which is deleted when its session ends",
                    server_.to_user(path)
                )
            );
        }
        node_plan& planned = plan_.nodes.back();
        const bool has_other_acl = !wanted.access.empty() && wanted.access != old.access;
        const bool may_differ = !wanted.data.empty() || old.stat.data_length != 0;
        if (order_.existing == existing_nodes::refuse) {
            plan_.keeps_root = has_other_acl || may_differ;
        } else {
            // A file without counters may be an export that has called every node persistent.
            const bool knows_mode = wanted.next_sequence || wanted.mode != node_mode{};
            planned.sets_data = !is_root || may_differ;
            planned.sets_acl = has_other_acl;
            planned.sets_mode =
                knows_mode && wanted.mode != old.mode && path != "/" && !omits_metadata();
        }
        plan_.node_count += is_root ? 0 : 1;
        if (auto allowed = check_overwrite(path, wanted, old); !allowed) {
            return allowed;
        }
        open_node& opened = open(path, node, {path, planned.sets_acl});
        opened.present_counter = old.next_sequence.value_or(0);
        if (planned.sets_acl) {
            opened.new_acl = wanted.access;
        }
        return {};
    }

    outcome<> check_overwrite(
        const std::string& path, const node_contents& wanted, const node_contents& old
    ) {
        const node_plan& planned = plan_.nodes.back();
        if (planned.sets_data) {
            rights_.require(path, permission::write, path);
            quotas_.note_write(path, 0, std::ssize(wanted.data) - old.stat.data_length);
        }
        if (planned.sets_acl || planned.sets_mode) {
            rights_.require(path, permission::admin, path);
            rights_.require_valid(wanted, path, path);
        }
        if (!planned.sets_mode) {
            return {};
        }
        if (!server_.takes_extensions()) {
            return failed_because(fmt::format(
                "{} must become a {} znode, but {} cannot change the mode of a znode. To leave "
                "modes and counters out, pass -plain",
                server_.to_user(path),
                name(wanted.mode.what),
                server_.without_extensions()
            ));
        }
        const std::string parent{path::parent_of(path)};
        if (!open_.empty() && open_.back().path == parent) {
            require_on(open_.back(), permission::remove, path);
        } else {
            rights_.require(parent, permission::remove, path);
        }
        return {};
    }

    void require_on(const open_node& parent, std::int32_t needed, const std::string& about) {
        if (parent.new_acl) {
            rights_.require_under(*parent.new_acl, needed, parent.anchor, about);
        } else {
            rights_.require(parent.path, needed, about);
        }
    }

    open_node& open(const std::string& path, const spooled_node& node, existing_node anchor) {
        open_node opened{path, plan_.nodes.size() - 1, node.number, std::move(anchor)};
        opened.knows_counter = node.contents.next_sequence.has_value();
        opened.wanted_counter = node.contents.next_sequence.value_or(0);
        return open_.emplace_back(std::move(opened));
    }

    /// Afterwards the parent is the last open node, even if only the destination has it.
    outcome<> open_parent(const std::string& path, const spooled_node& node) {
        const std::string parent{path::parent_of(path)};
        const bool is_open = !open_.empty() && open_.back().path == parent;
        if (is_open && (open_.back().exists() || open_.back().number < node.number)) {
            return {};
        }
        const outcome<node_contents> found = server_.read({parent}, false).front();
        if (!found && found.error().error == errc::no_node) {
            return unexpected{failure{
                exit_code::no_node,
                fmt::format(
                    "{} has no parent: {} is neither on the server nor before it in {}",
                    server_.to_user(path),
                    server_.to_user(parent),
                    order_.source_name
                ),
                errc::no_node,
                server_.to_user(parent)}};
        }
        if (!found && found.error().error != errc::no_auth) {
            return unexpected{found.error()};
        }
        if (found && is_ephemeral(*found)) {
            return server_.failed(errc::no_children_for_ephemerals, path);
        }
        open_.push_back({parent, std::nullopt, 0, {parent}});
        return {};
    }

    /// All children of the last open node are known, and so is the counter that it needs.
    outcome<> close_last() {
        const open_node node = std::move(open_.back());
        open_.pop_back();
        if (!node.index) {
            return {};
        }
        node_plan& planned = plan_.nodes[*node.index];
        planned.creates_children = !node.created.empty();
        const std::uint32_t wanted = node.wanted_counter;
        const bool is_reached = wanted <= node.present_counter + node.created.size();
        if (!server_.takes_extensions()) {
            return is_reached || omits_metadata() ? outcome<>{} : refuse_counter(node);
        }
        // With the final counter in place first, a concurrent or later client never gets the name
        // of a child that is still to come, even if the copy is interrupted.
        if (wanted > node.present_counter && (!is_reached || node.has_numbered_child)) {
            planned.next_sequence = wanted;
            if (node.exists()) {
                rights_.require(node.path, permission::admin, node.path);
            }
        }
        for (const std::size_t child : node.created) {
            plan_.nodes[child].is_counted =
                planned.next_sequence != 0 || (wanted != 0 && wanted == node.present_counter);
        }
        return {};
    }

    [[nodiscard]] outcome<> refuse_counter(const open_node& node) const {
        return failed_because(fmt::format(
            "the next sequential child of {} must get the number {}, but {} cannot set that "
            "counter, and would hand out used numbers again. If no client creates sequential "
            "children there, pass -plain",
            server_.to_user(node.path),
            node.wanted_counter,
            server_.without_extensions()
        ));
    }

    [[nodiscard]] bool omits_metadata() const {
        return order_.is_plain && !server_.takes_extensions();
    }

    const copy_order& order_;
    node_server& server_;
    permission_check& rights_;
    quota_check& quotas_;
    copy_plan& plan_;
    std::vector<spooled_node> waiting_;
    std::size_t waiting_size_ = 0;
    std::vector<open_node> open_; ///< each one is an ancestor of the next
    std::string last_path_;
};

/// A server that does not tell its limit is sent a request of the largest size, which fails.
outcome<> check_sizes(const copy_order& order, const copy_plan& plan) {
    node_server& server = order.server;
    write_step largest;
    std::size_t total_size = 0;
    auto measured = for_each_step(order, plan, [&](write_step step, std::size_t) -> outcome<> {
        total_size += step.size();
        if (step.size() > largest.size()) {
            largest = std::move(step);
        }
        return {};
    });
    if (!measured || total_size == 0) {
        return measured;
    }
    const std::size_t size = largest.size() + multi_overhead;
    std::string limit = "jute.maxbuffer";
    if (const auto& limits = server.limits()) {
        if (std::cmp_less_equal(size, limits->request_size_max)) {
            return {};
        }
        limit += fmt::format("={}", limits->request_size_max);
    } else {
        const std::size_t needed =
            std::max(largest.size(), std::min(total_size, server.batch_size_max()));
        node_contents padding;
        const std::size_t empty_size = set_data_step("/", padding).size();
        padding.data.resize(needed - std::min(needed, empty_size));
        const write_step probe = set_data_step("/", padding, impossible_version);
        if (server.commit({&probe, 1}).error != errc::connection_loss) {
            return {};
        }
    }
    return failed_because(fmt::format(
        "{}: the request for this znode has {} bytes, which is larger than a server accepts ({}). "
        "Raise that setting on all servers",
        server.to_user(largest.path),
        size,
        limit
    ));
}

} // namespace

std::string copy_order::path_of(const spooled_node& node) const {
    return node.path.empty() ? root : path::join(root, node.path);
}

std::optional<std::uint32_t> sequence_number_of(std::string_view name) {
    constexpr std::size_t digit_count = 10;
    constexpr std::uint32_t number_max = std::numeric_limits<std::int32_t>::max();
    if (name.size() < digit_count) {
        return std::nullopt;
    }
    const auto number = text::to_number<std::uint32_t>(name.substr(name.size() - digit_count));
    return number && *number < number_max ? number : std::nullopt;
}

outcome<copy_plan> plan_copy(const copy_order& order, const progress_callback& progress) {
    node_server& server = order.server;
    copy_plan plan;
    permission_check rights{server};
    quota_check quotas{server.limits().value_or(get_limits_response{}).quotas};
    planner nodes{order, rights, quotas, plan};
    auto done = order.nodes.for_each([&](spooled_node& node) {
        progress(plan.nodes.size());
        return nodes.add(std::move(node));
    });
    done = done ? nodes.finish() : done;
    if (done && order.existing == existing_nodes::replace) {
        done = find_surplus(order, rights, quotas, plan);
    }
    done = done ? check_sizes(order, plan) : done;
    done = done ? rights.finish() : done;
    if (!done) {
        return unexpected{done.error()};
    }
    plan.deletes_first = plan.deletes_first || quotas.exceeded(false);
    if (const auto prefix = quotas.exceeded(plan.deletes_first)) {
        return server.failed(errc::quota_exceeded, *prefix);
    }
    return plan;
}

} // namespace conclave::shell
