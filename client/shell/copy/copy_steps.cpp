#include "client/shell/copy/copy_steps.hpp"

#include "client/shell/subtree_removal.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

/// Collects steps into transactions. It sends one at a time, so that none follows a failed one.
class transaction_writer {
public:
    explicit transaction_writer(node_server& to) : to_(to) {}

    outcome<> add(write_step step) {
        constexpr std::size_t step_count_max = 512;
        const bool goes_alone = step.type == opcode::multi_set_acl && !to_.takes_extensions();
        while (!steps_.empty() && (goes_alone || steps_.size() >= step_count_max ||
                                   size_ + step.size() > to_.batch_size_max())) {
            if (auto sent = send(unbound_count(steps_)); !sent) {
                return sent;
            }
        }
        size_ += step.size();
        steps_.push_back(std::move(step));
        return goes_alone ? finish() : outcome<>{};
    }

    outcome<> finish() { return steps_.empty() ? outcome<>{} : send(steps_.size()); }

private:
    /// The longest beginning that no later step belongs to; all steps if there is none.
    static std::size_t unbound_count(std::span<const write_step> steps) {
        const auto last = std::find_if(steps.rbegin(), steps.rend(), [](const write_step& each) {
            return !each.binds_next;
        });
        return last == steps.rend() ? steps.size() : static_cast<std::size_t>(steps.rend() - last);
    }

    /// Sends the first `count` steps.
    outcome<> send(std::size_t count) {
        while (count != 0) {
            std::span<const write_step> sent{steps_.data(), count};
            commit_result done = to_.commit(sent);
            // A server refuses a multi whose nodes and parents cost too much (maxRowsPerWrite).
            while (done.error == errc::marshalling_error && sent.size() > 1) {
                sent = sent.first(unbound_count(sent.first(sent.size() / 2)));
                done = to_.commit(sent);
            }
            if (done.error) {
                return to_.failed(done.error, sent[done.failed_step.value_or(0)].path);
            }
            for (const write_step& each : sent) {
                size_ -= each.size();
            }
            count -= sent.size();
            steps_.erase(steps_.begin(), steps_.begin() + std::ssize(sent));
        }
        return {};
    }

    node_server& to_;
    std::vector<write_step> steps_;
    std::size_t size_ = 0;
};

/// The ACL comes last, because it may deny the other steps.
std::vector<write_step>
steps_for(const std::string& path, const node_contents& node, const node_plan& planned) {
    std::vector<write_step> steps;
    if (planned.creates) {
        steps.push_back(
            planned.is_counted ? create_copy_step(path, node) : create_step(path, node)
        );
    }
    if (planned.sets_data) {
        steps.push_back(set_data_step(path, node));
    }
    if (planned.next_sequence != 0 || planned.sets_mode) {
        steps.push_back(metadata_step(
            path, planned.next_sequence, planned.sets_mode ? std::optional{node.mode} : std::nullopt
        ));
    }
    if (planned.sets_acl) {
        steps.push_back(set_acl_step(path, node.access));
    }
    const bool may_be_reaped = node.mode != node_mode{} && planned.creates_children;
    for (write_step& each : steps) {
        each.binds_next = &each != &steps.back() || may_be_reaped;
    }
    return steps;
}

} // namespace

outcome<> for_each_step(
    const copy_order& order,
    const copy_plan& plan,
    function_ref<outcome<>(write_step step, std::size_t index)> take
) {
    constexpr std::size_t nodes_per_poll = 1024;
    std::size_t next = 0;
    return order.nodes.for_each([&](const spooled_node& node) {
        const std::size_t index = next++;
        outcome<> done = next % nodes_per_poll == 0 ? order.server.poll() : outcome<>{};
        for (write_step& step : steps_for(order.path_of(node), node.contents, plan.nodes[index])) {
            done = done ? take(std::move(step), index) : done;
        }
        return done;
    });
}

outcome<> carry_out(const copy_order& order, copy_plan& plan, const progress_callback& progress) {
    const auto delete_surplus = [&] {
        return remove_nodes(
            order.server.session(), [&plan] { return plan.surplus.next(); }, removal_batch_count
        );
    };
    outcome<> done = plan.deletes_first ? delete_surplus() : outcome<>{};
    transaction_writer writer{order.server};
    if (done) {
        done = for_each_step(order, plan, [&](write_step step, std::size_t index) {
            progress(index);
            return writer.add(std::move(step));
        });
    }
    done = done ? writer.finish() : done;
    return done && !plan.deletes_first ? delete_surplus() : done;
}

} // namespace conclave::shell
