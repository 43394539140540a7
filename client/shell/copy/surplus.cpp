#include "client/shell/copy/surplus.hpp"

#include <conclave/path.hpp>

#include <optional>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace {

/// Merges the walk of the destination with the source, which is in the same order.
class surplus_search {
public:
    surplus_search(
        const copy_order& order, permission_check& rights, quota_check& quotas, copy_plan& plan
    )
        : order_(order), rights_(rights), quotas_(quotas), plan_(plan) {}

    outcome<> add(const listed_node& node) {
        close_from(node.depth);
        const std::string path = order_.server.to_server(node.path);
        if (auto moved = seek(path); !moved) {
            return moved;
        }
        const bool is_needed = !source_path_.empty() && path::is_at_or_below(source_path_, path);
        const bool is_of_servers = order_.root == "/" && path::is_at_or_below(path, "/zookeeper");
        open_node opened{node, is_needed || is_of_servers || is_reserved(path) || node.path == "/"};
        opened.stays =
            opened.is_expected || node.is_closed || node.stat.ephemeral_owner != session_id{};
        opened.gets_acl = source_path_ == path && plan_.nodes[source_count_ - 1].sets_acl;
        open_.push_back(std::move(opened));
        return rights_.advance();
    }

    void close_from(std::size_t depth) {
        for (; open_.size() > depth; open_.pop_back()) {
            const open_node& last = open_.back();
            open_node* const parent = open_.size() > 1 ? &open_[open_.size() - 2] : nullptr;
            if (last.stays) {
                plan_.kept_count += last.is_expected ? 0 : 1;
            } else {
                const std::string path = order_.server.to_server(last.node.path);
                plan_.surplus.add(last.node);
                rights_.require(std::string{path::parent_of(path)}, permission::remove, path);
                quotas_.note_deletion(path, last.node.stat.data_length);
            }
            if (parent != nullptr) {
                parent->stays = parent->stays || last.stays;
                plan_.deletes_first = plan_.deletes_first || (parent->gets_acl && !last.stays);
            }
        }
    }

private:
    struct open_node {
        listed_node node;
        bool is_expected = false; ///< the source has it, or needs it as an ancestor
        bool stays = false;
        bool gets_acl = false;
    };

    /// Advances to the first written node of the source that is not before `path`.
    outcome<> seek(const std::string& path) {
        while (source_path_.empty() || std::is_lt(compare_in_walk(source_path_, path))) {
            const auto next = order_.nodes.next();
            source_path_.clear();
            if (!next || !*next) {
                return next ? outcome<>{} : unexpected{next.error()};
            }
            ++source_count_;
            if ((*next)->contents.mode.what != node_mode::kind::ephemeral) {
                source_path_ = order_.path_of(**next);
            }
        }
        return {};
    }

    const copy_order& order_;
    permission_check& rights_;
    quota_check& quotas_;
    copy_plan& plan_;
    std::vector<open_node> open_; ///< by depth
    std::string source_path_;     ///< empty before the first node and after the last
    std::size_t source_count_ = 0;
};

} // namespace

outcome<> find_surplus(
    const copy_order& order, permission_check& rights, quota_check& quotas, copy_plan& plan
) {
    surplus_search search{order, rights, quotas, plan};
    auto done = order.nodes.rewind();
    if (done) {
        subtree_walk there{order.server.session(), order.server.to_user(order.root)};
        done = there.for_each([&search](const listed_node& node) { return search.add(node); });
    }
    if (!done && done.error().error != errc::no_node) {
        return done;
    }
    search.close_from(0);
    return plan.surplus.rewind();
}

} // namespace conclave::shell
