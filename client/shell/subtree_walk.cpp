#include "client/shell/subtree_walk.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

constexpr std::size_t batch_count_max = 512;
/// A batch ends when its answers are likely to hold so many names.
constexpr std::size_t batch_names_max = 65536;
/// So many nodes are listed before it is their turn: the questions of a batch have to come from
/// somewhere where families are small.
constexpr std::size_t ahead_max = 4096;

/// A node that has gone meanwhile is left out, one that is closed is shown by its name.
bool ends_the_walk(const std::error_code& failed, bool is_root) {
    return failed != errc::no_auth && (failed != errc::no_node || is_root);
}

} // namespace

subtree_walk::subtree_walk(connection& from, const std::string& root, std::size_t depth_max)
    : from_(from), depth_max_(depth_max) {
    ahead_.emplace_back(unlisted{std::make_shared<family>(family{{}, {root}, 0}), 0});
}

outcome<std::optional<listed_node>> subtree_walk::next() {
    while (!ahead_.empty()) {
        if (auto* const listed = std::get_if<listed_node>(&ahead_.back())) {
            std::optional node{std::move(*listed)};
            ahead_.pop_back();
            ++count_;
            return node;
        }
        if (const auto done = list_ahead(); !done) {
            return unexpected{done.error()};
        }
    }
    return std::optional<listed_node>{};
}

outcome<> subtree_walk::for_each(const std::function<outcome<>(const listed_node&)>& take) {
    while (true) {
        const auto node = next();
        if (!node) {
            return unexpected{node.error()};
        }
        if (!*node) {
            return {};
        }
        if (auto taken = take(**node); !taken) {
            return taken;
        }
    }
}

std::string subtree_walk::unlisted::path() const {
    const std::string& name = of->names[next];
    return of->parent.empty() ? name : path::join(of->parent, name);
}

/// As many as were found at this depth before; at first, as many as there are siblings.
std::size_t subtree_walk::expected_names(const family& siblings) const {
    return siblings.depth < family_sizes_.size() ? family_sizes_[siblings.depth]
                                                 : siblings.names.size();
}

/// Takes the next nodes off `ahead_`, in their order: those to be listed, and between them those
/// that have been.
std::vector<subtree_walk::step> subtree_walk::next_batch() {
    std::vector<step> batch;
    std::size_t asked_count = 0;
    std::size_t names_expected = 0;
    while (!ahead_.empty() && batch.size() < ahead_max && asked_count < batch_count_max &&
           names_expected < batch_names_max) {
        auto* const siblings = std::get_if<unlisted>(&ahead_.back());
        if (siblings == nullptr) {
            batch.push_back(std::move(ahead_.back()));
            ahead_.pop_back();
            continue;
        }
        batch.emplace_back(*siblings);
        ++asked_count;
        names_expected += expected_names(*siblings->of);
        if (++siblings->next == siblings->of->names.size()) {
            ahead_.pop_back();
        }
    }
    return batch;
}

outcome<> subtree_walk::list_ahead() {
    std::vector<step> batch = next_batch();
    std::vector<operation::get_children> questions;
    for (const step& each : batch) {
        if (const auto* const asked = std::get_if<unlisted>(&each)) {
            questions.push_back({asked->path()});
            family_sizes_.resize(std::max(family_sizes_.size(), asked->of->depth + 1));
            family_sizes_[asked->of->depth] = 0;
        }
    }
    auto replies = from_.ask_all(std::move(questions));
    std::size_t reply = 0;
    for (const step& each : batch) {
        if (const auto* const asked = std::get_if<unlisted>(&each)) {
            const auto& answered = replies[reply++];
            if (!answered && ends_the_walk(answered.error(), asked->of->depth == 0)) {
                return failed_with(answered.error(), asked->path());
            }
        }
    }
    for (auto each = batch.rbegin(); each != batch.rend(); ++each) {
        if (const auto* const asked = std::get_if<unlisted>(&*each)) {
            take(*asked, replies[--reply]);
        } else {
            ahead_.push_back(std::move(*each));
        }
    }
    return {};
}

/// Puts the node on `ahead_`, and below it the children that it may have.
void subtree_walk::take(const unlisted& asked, reply_to<operation::get_children>& reply) {
    listed_node node;
    node.path = asked.path();
    node.depth = asked.of->depth;
    node.is_last_child = asked.next + 1 == asked.of->names.size();
    node.is_closed = !reply && reply.error() == errc::no_auth;
    if (!reply && !node.is_closed) {
        return; // it has gone
    }
    if (reply) {
        node.stat = reply->stat;
    }
    if (reply && !reply->names.empty() && node.depth < depth_max_) {
        std::size_t& largest = family_sizes_[node.depth];
        largest = std::max(largest, reply->names.size());
        std::sort(reply->names.begin(), reply->names.end());
        const auto below = std::make_shared<const family>(family{
            node.path, std::move(reply->names), node.depth + 1});
        node.children = {below, &below->names};
        ahead_.emplace_back(unlisted{below, 0});
    }
    ahead_.emplace_back(std::move(node));
}

outcome<> check_is_alone(connection& at, const std::string& path) {
    subtree_walk nodes{at, path};
    auto counted = nodes.for_each([](const listed_node&) { return outcome<>{}; });
    if (counted && nodes.count() > 1) {
        return misused(fmt::format(
            "{} has {} {}; -r takes them along",
            path,
            nodes.count() - 1,
            nodes.count() == 2 ? "descendant" : "descendants"
        ));
    }
    return counted;
}

std::string relative_path(const std::string& path, const std::string& root) {
    const std::size_t slash = root == "/" ? 0 : root.size();
    return path.substr(std::min(slash + 1, path.size()));
}

std::strong_ordering compare_in_walk(std::string_view left, std::string_view right) {
    const auto rank = [](char each) {
        return each == '/' ? 0 : static_cast<int>(static_cast<unsigned char>(each));
    };
    return std::lexicographical_compare_three_way(
        left.begin(),
        left.end(),
        right.begin(),
        right.end(),
        [&](char one, char other) { return rank(one) <=> rank(other); }
    );
}

outcome<std::optional<listed_node>> children_first::next() {
    while (!has_ended_) {
        if (!upcoming_) {
            auto came = from_();
            if (!came) {
                return came;
            }
            upcoming_ = *std::move(came);
            has_ended_ = !upcoming_;
        }
        if (!upcoming_ || (!open_.empty() && upcoming_->depth <= open_.back().depth)) {
            break;
        }
        open_.push_back(*std::exchange(upcoming_, std::nullopt));
    }
    if (open_.empty()) {
        return std::optional<listed_node>{};
    }
    std::optional node{std::move(open_.back())};
    open_.pop_back();
    return node;
}

} // namespace conclave::shell
