#include "client/shell/copy/source_removal.hpp"

#include "client/shell/copy/copy_steps.hpp"

#include <conclave/function_ref.hpp>
#include <conclave/path.hpp>

#include <algorithm>
#include <set>
#include <span>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

/// A node of the source as it was read.
struct copied_node {
    enum class state : std::uint8_t {
        unchanged,
        changed,
        deleted,
        pinned, ///< it stays, so that the server does not reap a parent that stays
    };

    std::string path;
    client::node_stat stat;
    std::uint32_t next_sequence{};
    node_mode::kind mode{};
    state is = state::unchanged;

    [[nodiscard]] bool stays() const { return is == state::changed || is == state::pinned; }

    [[nodiscard]] bool may_be_reaped() const { return mode != node_mode::kind::persistent; }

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
        open.push_back({std::move(path), read.stat, read.next_sequence.value_or(0), read.mode.what}
        );
        return closed;
    });
    return done ? close_before("/") : done;
}

/// Returns how many nodes to send, at most `count`. A container goes with its last child, or the
/// server might reap it together with a late change.
std::size_t batch_count(std::span<const copied_node> nodes, std::size_t count) {
    for (std::size_t cut = count; cut != 0; --cut) {
        if (!nodes[cut].may_be_reaped() ||
            path::parent_of(nodes[cut - 1].path) != nodes[cut].path) {
            return cut;
        }
    }
    return count;
}

/// Keeps one child of each container or TTL node that stays.
void pin_children(std::span<copied_node> nodes) {
    std::set<std::string_view> childless;
    for (auto node = nodes.rbegin(); node != nodes.rend(); ++node) {
        using state = copied_node::state;
        if (node->is != state::deleted && childless.erase(path::parent_of(node->path)) != 0 &&
            node->is == state::unchanged) {
            node->is = state::pinned;
        }
        if (node->stays() && node->may_be_reaped()) {
            childless.insert(node->path);
        }
    }
}

/// Deletes nodes in batches. When a batch fails, it looks at what has changed, and sends the rest.
class source_remover {
public:
    source_remover(node_server& at, conflict_callback on_conflict)
        : at_(at), on_conflict_(on_conflict) {}

    outcome<> add(copied_node node) {
        constexpr std::size_t count_max = 256;
        size_ += size_of(node);
        waiting_.push_back(std::move(node));
        outcome<> done;
        while (done && waiting_.size() > 1 &&
               (waiting_.size() > count_max || size_ > at_.batch_size_max())) {
            done = send(batch_count(waiting_, waiting_.size() - 1));
        }
        return done;
    }

    outcome<> finish() {
        outcome<> done;
        while (done && !waiting_.empty()) {
            done = send(waiting_.size());
        }
        return done;
    }

private:
    using state = copied_node::state;

    /// Bytes of the steps that delete the node.
    static std::size_t size_of(const copied_node& node) {
        constexpr std::size_t steps_overhead = 64;
        return 2 * node.path.size() + steps_overhead;
    }

    /// Sends up to `count` of the waiting nodes.
    outcome<> send(std::size_t count) {
        auto done = remove({waiting_.data(), count});
        // A server refuses a multi whose nodes and parents cost too much (maxRowsPerWrite).
        while (!done && done.error().error == errc::marshalling_error && count > 1) {
            count = batch_count(waiting_, count / 2);
            done = remove({waiting_.data(), count});
        }
        for (const copied_node& each : std::span{waiting_}.first(count)) {
            size_ -= size_of(each);
            note_conflict(each);
        }
        waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(count));
        return done;
    }

    /// Each failed attempt takes at least one node out, so this ends.
    outcome<> remove(std::span<copied_node> nodes) {
        while (true) {
            pin_children(nodes);
            std::vector<write_step> steps;
            std::vector<copied_node*> sent;
            std::string last_kept = last_kept_;
            for (copied_node& node : nodes) {
                // The descendants of a node come right before it.
                const bool is_needed = path::is_at_or_below(last_kept, node.path);
                if (node.stays()) {
                    last_kept = node.path;
                } else if (node.is == state::unchanged && !is_needed) {
                    node.append_removal(steps);
                    sent.push_back(&node);
                }
            }
            const auto [error, failed_step] = steps.empty() ? commit_result{} : at_.commit(steps);
            if (!error) {
                last_kept_ = std::move(last_kept);
                return {};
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

    /// The copy of a deleted node stays: another move may have deleted the original.
    void note_conflict(const copied_node& node) {
        const bool was_reaped = node.mode == node_mode::kind::container && node.next_sequence != 0;
        if (node.is == state::changed || (node.is == state::deleted && !was_reaped)) {
            on_conflict_(at_.to_user(node.path), node.is == state::deleted);
        }
    }

    node_server& at_;
    conflict_callback on_conflict_;
    std::vector<copied_node> waiting_;
    std::size_t size_ = 0;
    std::string last_kept_;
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

outcome<> remove_source(
    const copy_order& order,
    const std::string& from,
    const progress_callback& progress,
    conflict_callback on_conflict
) {
    source_remover remover{order.server, on_conflict};
    std::size_t count = 0;
    const auto done = for_each_copied(order, from, [&](copied_node node) {
        progress(count++);
        return remover.add(std::move(node));
    });
    return done ? remover.finish() : done;
}

} // namespace conclave::shell
