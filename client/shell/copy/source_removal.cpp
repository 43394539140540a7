#include "client/shell/copy/source_removal.hpp"

#include "client/shell/copy/copy_steps.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/path.hpp>

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

/// A node of the source as it was read.
struct copied_node {
    enum class state : std::uint8_t { unchanged, changed, deleted };

    std::string path;
    std::string copy_path;
    client::node_stat stat;
    std::uint32_t next_sequence{};
    bool may_be_reaped = false; ///< a container or TTL node
    state is = state::unchanged;

    /// The counter shows a new child, but not the deletion of one.
    void append_removal(std::vector<write_step>& to) const {
        to.push_back(check_step(check_node_request{
            path, stat.czxid, stat.version.value, stat.aversion.value, next_sequence}));
        to.push_back(delete_step(path));
    }

    [[nodiscard]] bool is_like(const node_contents& now) const {
        return now.stat.czxid == stat.czxid && now.stat.version == stat.version &&
               now.stat.aversion == stat.aversion && now.next_sequence == next_sequence;
    }
};

/// Passes the nodes to `take`, children before their parents.
outcome<> for_each_copied(
    const copy_order& order, const std::string& from, function_ref<outcome<>(copied_node node)> take
) {
    std::vector<copied_node> open;
    const auto close_before = [&](const std::string& next) {
        outcome<> done;
        for (; done && !open.empty() && !path::is_at_or_below(next, open.back().path);
             open.pop_back()) {
            done = take(std::move(open.back()));
        }
        return done;
    };
    const auto done = order.nodes.for_each([&](const spooled_node& node) {
        std::string path = node.path.empty() ? from : path::join(from, node.path);
        auto closed = close_before(path);
        const node_contents& read = node.contents;
        open.push_back(
            {std::move(path),
             order.path_of(node),
             read.stat,
             read.next_sequence.value_or(0),
             read.mode != node_mode{}}
        );
        return closed;
    });
    return done ? close_before("/") : done;
}

/// Deletes nodes in batches. When a batch fails, it looks at what has changed, and sends the rest.
class source_remover {
public:
    explicit source_remover(node_server& at) : at_(at) {}

    outcome<> add(copied_node node) {
        constexpr std::size_t count_max = 256;
        constexpr std::size_t steps_overhead = 64; // bytes of both steps without their paths
        const std::size_t size = 2 * node.path.size() + steps_overhead;
        // A container goes with its last child, or the server might reap it with a late change.
        const bool is_full = (batch_.size() >= count_max && !node.may_be_reaped) ||
                             size_ + size > at_.batch_size_max();
        auto done = is_full ? finish() : outcome<>{};
        size_ += size;
        batch_.push_back(std::move(node));
        return done;
    }

    outcome<> finish() {
        outcome<> done;
        std::span<copied_node> rest = batch_;
        for (std::size_t count = rest.size(); done && !rest.empty();) {
            const auto sent = rest.first(std::min(count, rest.size()));
            done = remove(sent);
            if (done) {
                rest = rest.subspan(sent.size());
            } else if (done.error().error == errc::marshalling_error && sent.size() > 1) {
                count = sent.size() / 2; // they cost more than maxRowsPerWrite allows
                done = {};
            }
        }
        batch_.clear();
        size_ = 0;
        return done;
    }

    [[nodiscard]] const kept_nodes& kept() const { return kept_; }

private:
    using state = copied_node::state;

    /// Each failed attempt takes at least one node out, so this ends.
    outcome<> remove(std::span<copied_node> nodes) {
        while (true) {
            std::vector<write_step> steps;
            std::vector<copied_node*> sent;
            std::string last_kept = last_kept_;
            for (copied_node& node : nodes) {
                // The descendants of a node come right before it.
                const bool is_needed = path::is_at_or_below(last_kept, node.path);
                if (node.is == state::changed) {
                    last_kept = node.path;
                } else if (node.is == state::unchanged && !is_needed) {
                    node.append_removal(steps);
                    sent.push_back(&node);
                }
            }
            const auto [error, failed_step] = steps.empty() ? commit_result{} : at_.commit(steps);
            if (!error) {
                last_kept_ = std::move(last_kept);
                return conclude(nodes);
            }
            copied_node& failed = *sent[failed_step.value_or(0) / 2];
            if (error != errc::no_node && error != errc::bad_version && error != errc::not_empty) {
                return at_.failed(error, failed.path);
            }
            failed.is = error == errc::no_node ? state::deleted : state::changed;
            if (auto compared = compare(sent); !compared) {
                return compared;
            }
        }
    }

    outcome<> compare(const std::vector<copied_node*>& nodes) {
        std::vector<std::string> paths;
        paths.reserve(nodes.size());
        for (const copied_node* each : nodes) {
            paths.push_back(each->path);
        }
        auto next = nodes.begin();
        for (const outcome<node_contents>& now : at_.read(paths, false)) {
            copied_node& node = **next++;
            if (now ? !node.is_like(*now) : now.error().error == errc::no_auth) {
                node.is = state::changed;
            } else if (!now && now.error().error == errc::no_node) {
                node.is = state::deleted;
            } else if (!now) {
                return unexpected{now.error()};
            }
        }
        return {};
    }

    outcome<> conclude(std::span<const copied_node> nodes) {
        std::vector<write_step> steps;
        for (const copied_node& node : nodes) {
            if (node.is == state::changed && kept_.changed_count++ == 0) {
                kept_.first_changed = at_.to_user(node.path);
            } else if (node.is == state::deleted) {
                steps.push_back(delete_step(node.copy_path, 0));
            }
        }
        std::vector<std::span<const write_step>> transactions;
        transactions.reserve(steps.size());
        for (const write_step& each : steps) {
            transactions.emplace_back(&each, 1);
        }
        // A copy stays if it has children, or if a client has written to it already.
        auto next = steps.begin();
        for (const commit_result& each : at_.commit_all(transactions)) {
            const std::string& path = (next++)->path;
            const exit_code code = exit_code_of(each.error);
            if (each.error && code != exit_code::conflict && code != exit_code::no_node) {
                return at_.failed(each.error, path);
            }
        }
        return {};
    }

    node_server& at_;
    std::vector<copied_node> batch_;
    std::size_t size_ = 0;
    std::string last_kept_;
    kept_nodes kept_;
};

} // namespace

outcome<bool>
try_atomic_move(const copy_order& order, const copy_plan& plan, const std::string& from) {
    constexpr std::size_t node_count_max = 1000;
    constexpr std::int64_t size_max = std::int64_t{1} << 20U;
    if (plan.node_count > node_count_max) {
        return false;
    }
    const auto limit =
        static_cast<std::size_t>(std::min(size_max, order.server.limits().value().request_size_max)
        );
    std::vector<write_step> steps;
    std::size_t size = multi_overhead;
    const auto add = [&](write_step step, std::size_t /*index*/) {
        size += step.size();
        if (size <= limit) {
            steps.push_back(std::move(step));
        }
        return outcome<>{};
    };
    auto listed = for_each_step(order, plan, add);
    if (listed) {
        listed = for_each_copied(order, from, [&](const copied_node& node) {
            std::vector<write_step> removal;
            node.append_removal(removal);
            for (write_step& each : removal) {
                static_cast<void>(add(std::move(each), 0)); // it never fails
            }
            return outcome<>{};
        });
    }
    if (!listed || size > limit) {
        return listed ? outcome<bool>{false} : unexpected{listed.error()};
    }
    const auto [error, failed_step] = order.server.commit(steps);
    if (error && error != errc::marshalling_error) {
        return order.server.failed(error, failed_step ? steps[*failed_step].path : from);
    }
    return !error;
}

outcome<kept_nodes>
remove_source(const copy_order& order, const std::string& from, const progress_callback& progress) {
    source_remover remover{order.server};
    std::size_t count = 0;
    auto done = for_each_copied(order, from, [&](copied_node node) {
        progress(count++);
        return remover.add(std::move(node));
    });
    done = done ? remover.finish() : done;
    return done ? outcome<kept_nodes>{remover.kept()} : unexpected{done.error()};
}

} // namespace conclave::shell
