/// What is different between two subtrees, of one ensemble or of two.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/data_text.hpp"
#include "client/shell/difference_list.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_contents.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <compare>
#include <stdexcept>
#include <vector>

namespace conclave::shell::commands {

namespace {

/// A session with another ensemble, for the time of one command.
outcome<std::unique_ptr<connection>> connect_to(shell& in, const std::string& servers) {
    client::settings settings = in.chosen().session;
    settings.servers = servers;
    std::unique_ptr<connection> other;
    try {
        other = std::make_unique<connection>(in.loop(), settings, in.chosen().operation_limit);
    } catch (const std::invalid_argument& wrong) {
        return misused(wrong.what());
    }
    other->open();
    if (const std::error_code failed = other->await_open(in.chosen().open_limit)) {
        return unexpected{
            failure{exit_code::not_connected, describe_unreachable(servers, failed), failed, {}}};
    }
    return other;
}

/// The servers write these themselves: their addresses, and usage that counts ephemeral nodes.
bool is_written_by_servers(const std::string& path) {
    return path == "/zookeeper/config" || (path::is_at_or_below(path, "/zookeeper/quota") &&
                                           path::name_of(path) == "zookeeper_stats");
}

/// One of the subtrees, node by node.
class compared_side {
public:
    compared_side(connection& from, const std::string& root) : walk_(from, root), root_(root) {}

    outcome<> advance() {
        auto came = walk_.next();
        if (!came) {
            return unexpected{came.error()};
        }
        node_ = *std::move(came);
        path_ = node_ ? relative_path(node_->path, root_) : std::string{};
        return {};
    }

    /// None after the last one.
    [[nodiscard]] const std::optional<listed_node>& node() const { return node_; }

    /// Below the root.
    [[nodiscard]] const std::string& path() const { return path_; }

private:
    subtree_walk walk_;
    std::string root_;
    std::optional<listed_node> node_;
    std::string path_;
};

/// Walks through both sides at once, and reads what is in the nodes that both have.
class comparison {
public:
    comparison(shell& in, connection& left, connection& right, bool with_access)
        : in_(in), left_(left), right_(right), with_access_(with_access) {}

    /// Prints the differences, also when some nodes could not be read. @return how many there are
    outcome<std::size_t> compare(const std::string& left_root, const std::string& right_root) {
        auto compared = find_differences(left_root, right_root);
        if (compared) {
            compared = found_.for_each([this](const answer::difference& each) { in_.print(each); });
        }
        if (ephemeral_count_ > 0) {
            in_.output().remark(fmt::format(
                "skipped {} ephemeral nodes that only one side has: they belong to the sessions "
                "that created them",
                ephemeral_count_
            ));
        }
        if (compared) {
            compared = first_unreadable_;
        }
        return compared ? outcome<std::size_t>{found_.count()}
                        : outcome<std::size_t>{unexpected{compared.error()}};
    }

private:
    outcome<> find_differences(const std::string& left_root, const std::string& right_root) {
        compared_side left{left_, left_root};
        compared_side right{right_, right_root};
        outcome<> advanced = advance(left, right, std::strong_ordering::equal);
        for (std::size_t count = 1; advanced && (left.node() || right.node()); ++count) {
            const auto order = !left.node()    ? std::strong_ordering::greater
                               : !right.node() ? std::strong_ordering::less
                                               : compare_in_walk(left.path(), right.path());
            if (order < 0) {
                note_alone('<', left);
            } else if (order > 0) {
                note_alone('>', right);
            } else if (left.path().empty() || !is_written_by_servers(left.node()->path) || !is_written_by_servers(right.node()->path)) {
                common_paths_.push_back(left.path());
                common_left_.add(*left.node());
                common_right_.add(*right.node());
            }
            if (common_left_.is_full() || common_right_.is_full()) {
                compare_contents();
            }
            compared_.show(count);
            advanced = advance(left, right, order);
        }
        compare_contents();
        return advanced;
    }

    /// The side that comes first, or both.
    outcome<> advance(compared_side& left, compared_side& right, std::strong_ordering order) {
        for (compared_side* const side :
             {order <= 0 ? &left : nullptr, order >= 0 ? &right : nullptr}) {
            if (side == nullptr) {
                continue;
            }
            if (auto advanced = side->advance(); !advanced) {
                return advanced;
            }
            if (side->node() && side->node()->is_closed && first_unreadable_) {
                first_unreadable_ = failed_with(make_error_code(errc::no_auth), side->node()->path);
            }
        }
        return {};
    }

    void note(char side, const std::string& path, std::string what) {
        found_.add({side, '/' + path, std::move(what)});
    }

    /// No copy has the ephemeral nodes of its source for long.
    void note_alone(char mark, const compared_side& side) {
        if (mode_of(side.node()->stat).what == node_mode::kind::ephemeral) {
            ++ephemeral_count_;
        } else {
            note(mark, side.path(), {});
        }
    }

    void compare_contents() {
        const auto left = common_left_.read(left_, with_access_);
        const auto right = common_right_.read(right_, with_access_);
        for (std::size_t at = 0; at < common_paths_.size(); ++at) {
            if (left[at] && right[at]) {
                compare_nodes(common_paths_[at], *left[at], *right[at]);
                continue;
            }
            const failure& why = (left[at] ? right[at] : left[at]).error();
            if (first_unreadable_ && why.error != errc::no_node) {
                first_unreadable_ = unexpected{why};
            }
        }
        common_paths_.clear();
        common_left_.clear();
        common_right_.clear();
    }

    void
    compare_nodes(const std::string& path, const node_contents& left, const node_contents& right) {
        constexpr std::size_t summary_width = 30;
        if (left.data != right.data || left.is_null != right.is_null) {
            const auto shown = [](const node_contents& side) {
                return side.is_null ? std::string{"null"}
                                    : fmt::format("\"{}\"", summary_of(side.data, summary_width));
            };
            note('!', path, fmt::format("data: {} and {}", shown(left), shown(right)));
        }
        if (left.access != right.access) {
            note('!', path, "access control list");
        }
        if (left.mode != right.mode) {
            note(
                '!',
                path,
                fmt::format("mode: {} and {}", name(left.mode.what), name(right.mode.what))
            );
        }
    }

    shell& in_;
    connection& left_;
    connection& right_;
    bool with_access_;
    progress compared_{in_, "compared"};
    std::vector<std::string> common_paths_; ///< of the nodes to be compared next
    contents_batch common_left_;
    contents_batch common_right_;
    difference_list found_;
    std::size_t ephemeral_count_ = 0; ///< of those that only one side has
    outcome<> first_unreadable_;      ///< the failure, if there is one
};

} // namespace

outcome<> diff(shell& in, const arguments& given) {
    const std::string& left = given.word(0);
    const std::string& right = given.count() > 1 ? given.word(1) : left;
    std::unique_ptr<connection> other;
    if (const auto servers = given.value("with")) {
        auto connected = connect_to(in, *servers);
        if (!connected) {
            return unexpected{connected.error()};
        }
        other = *std::move(connected);
    } else if (given.count() == 1) {
        return misused("diff needs two paths, or the servers of another ensemble (-with host:port)"
        );
    }
    comparison both{in, in.server(), other ? *other : in.server(), given.has("acl")};
    const auto count = both.compare(left, right);
    if (other) {
        other->close();
    }
    if (!count) {
        return unexpected{count.error()};
    }
    if (*count > 0) {
        return failed_as(exit_code::different, fmt::format("{} differences", *count));
    }
    in.print(answer::done{"no differences"});
    return {};
}

} // namespace conclave::shell::commands
