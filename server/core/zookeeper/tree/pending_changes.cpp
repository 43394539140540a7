#include "server/core/zookeeper/tree/pending_changes.hpp"

#include <conclave/assert.hpp>

namespace conclave::tree {

namespace {

/// Entries that are kept for the next change, and how long a path they may have had.
constexpr std::size_t spare_count_max = 128;
constexpr std::size_t spare_path_size_max = 256;

} // namespace

const pending_node* pending_changes::find(bytes_view path) const {
    const entry* const found = nodes_.find(path);
    return found == nullptr ? nullptr : &found->second.node;
}

void pending_changes::put(bytes_view path, pending_node after) {
    entry& target = nodes_.find_or_add(path, [this] { return take_spare(); });
    const bool is_new = target.second.transactions == 0;
    if (std::exchange(target.second.tried_in, trial_) != trial_ || is_new) {
        if (!is_new) {
            undos_.push_back({&target, target.second.node});
        }
        tried_size_ = tried_size() + after.acl.size() + static_cast<std::size_t>(after.data_size);
        ++target.second.transactions;
        claims_.push_back(&target);
        ++tried_count_;
    }
    if (after.has_applied_acl) {
        bytes{}.swap(after.acl);
    }
    assign(target, std::move(after));
}

void pending_changes::accept(zxid at) {
    CONCLAVE_ASSERT(accepted_.empty() || accepted_.back().at < at);
    for (std::size_t index = claims_.size() - tried_count_; index < claims_.size(); ++index) {
        zxid& czxid = claims_[index]->second.node.head.czxid;
        czxid = czxid == undecided_czxid ? at : czxid;
    }
    if (tried_count_ != 0) {
        accepted_.push_back({at, std::exchange(tried_count_, 0)});
    }
    undos_.clear();
    ++trial_;
}

bool pending_changes::discard(std::size_t& steps) {
    for (; tried_count_ != 0 && steps != 0; --tried_count_, --steps) {
        entry& target = *claims_.back();
        claims_.pop_back();
        if (!undos_.empty() && undos_.back().changed == &target) {
            assign(target, std::move(undos_.back().before));
            undos_.pop_back();
        }
        drop_claim(target);
    }
    ++trial_;
    return tried_count_ == 0;
}

bool pending_changes::release(zxid at, std::size_t& steps) {
    for (; !accepted_.empty() && accepted_.front().at <= at; --steps) {
        if (steps == 0) {
            return false;
        }
        drop_claim(*claims_.front());
        claims_.pop_front();
        if (--accepted_.front().claim_count == 0) {
            accepted_.pop_front();
        }
    }
    return true;
}

void pending_changes::clear() {
    ephemerals_.clear();
    undos_.clear();
    tried_count_ = 0;
    accepted_.clear();
    claims_.clear();
    nodes_.clear();
    spare_.clear();
}

std::optional<bytes_view> pending_changes::next_ephemeral(session_id of, bytes_view after) const {
    const auto next = ephemerals_.upper_bound({of, after});
    return next != ephemerals_.end() && next->first == of ? std::optional{next->second}
                                                          : std::nullopt;
}

/// Empty if there is none.
pending_changes::node_map::node pending_changes::take_spare() {
    if (spare_.empty()) {
        return {};
    }
    node_map::node reused = std::move(spare_.back());
    spare_.pop_back();
    return reused;
}

void pending_changes::assign(entry& target, pending_node node) {
    const auto is_ephemeral = [](const pending_node& one) {
        return one.exists && one.head.kind() == node_kind::ephemeral;
    };
    pending_node& current = target.second.node;
    if (is_ephemeral(current)) {
        ephemerals_.erase({session_id{current.head.owner}, target.first});
    }
    if (is_ephemeral(node)) {
        ephemerals_.emplace(session_id{node.head.owner}, target.first);
    }
    current = std::move(node);
}

void pending_changes::drop_claim(entry& on) {
    if (--on.second.transactions != 0) {
        return;
    }
    assign(on, {});
    node_map::node unused = nodes_.extract(on);
    if (spare_.size() < spare_count_max && unused.key().capacity() <= spare_path_size_max) {
        spare_.push_back(std::move(unused));
    }
}

} // namespace conclave::tree
