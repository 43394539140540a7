#include "client/shell/subtree_import.hpp"

#include "client/shell/path_set.hpp"
#include "client/shell/subtree_file.hpp"
#include "client/shell/subtree_removal.hpp"

#include <conclave/path.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace conclave::shell {

namespace operation = client::operation;

namespace {

constexpr std::size_t look_batch_count = 1000;

bool is_there_always(std::string_view path) {
    return path == "/" || path::is_at_or_below(path, "/zookeeper");
}

outcome<> read_nodes(const import_order& what, const filed_node_callback& take) {
    what.file.clear();
    what.file.seekg(0);
    return read_subtree_file(what.file, what.file_name, [&](filed_node node) {
        node.path = node.path.empty() ? what.root : path::join(what.root, node.path);
        return take(std::move(node));
    });
}

bool is_ephemeral(const filed_node& node) {
    return node.contents.mode.what == node_mode::kind::ephemeral;
}

/// Reads the file as it will be written, and finds out what is in the way: nodes that are there or
/// come twice, and parents that are missing.
///
/// Paths need not be remembered of a file that is in the order of a walk: no node can come twice
/// there, and a parent is above the node that came last or not in the file.
class file_survey {
public:
    file_survey(connection& at, const import_order& what, bool remembers_paths)
        : at_(at), what_(what), remembers_paths_(remembers_paths) {}

    outcome<> read(const progress_callback& progress) {
        auto done = read_nodes(what_, [&](const filed_node& node) {
            progress(node_count_);
            return take(node);
        });
        if (done) {
            done = ask();
        }
        return done ? obstacle_ : done;
    }

    /// The file has another order, and paths were not remembered: nothing is known yet.
    [[nodiscard]] bool is_to_be_repeated() const { return is_to_be_repeated_; }

    [[nodiscard]] std::size_t node_count() const { return node_count_; }

    [[nodiscard]] std::size_t ephemeral_count() const { return ephemeral_count_; }

    /// The node is in the file, or needed as the parent of one. Only if paths were remembered.
    [[nodiscard]] bool needs(std::string_view path) const {
        return paths_.contains(path) || parents_.contains(path);
    }

private:
    struct question {
        std::string path;
        std::string child; ///< for which `path` must be there; empty: it must not
    };

    outcome<> take(const filed_node& node) {
        if (is_ephemeral(node)) {
            ++ephemeral_count_;
            return {};
        }
        if (is_there_always(node.path)) {
            return {};
        }
        if (!remembers_paths_ && compare_in_walk(last_path_, node.path) >= 0) {
            is_to_be_repeated_ = true;
            return failed_because("the nodes are in another order");
        }
        ++node_count_;
        const std::string parent{path::parent_of(node.path)};
        if (!is_known(parent)) {
            questions_.push_back({parent, node.path});
            parents_.insert(parent);
        }
        if (what_.mode == import_mode::refuse) {
            questions_.push_back({node.path, {}});
            if (obstacle_ && paths_.contains(node.path)) {
                obstacle_ = failed_because(fmt::format(
                    "{} is in {} twice: nothing was written", node.path, what_.file_name
                ));
            }
        }
        if (remembers_paths_) {
            paths_.insert(node.path);
        }
        last_path_ = node.path;
        return questions_.size() < look_batch_count ? outcome<>{} : ask();
    }

    [[nodiscard]] bool is_known(const std::string& parent) const {
        return is_there_always(parent) || path::is_at_or_below(last_path_, parent) || needs(parent);
    }

    /// Goes on after an obstacle: whether the rest of the file can be read is more important.
    outcome<> ask() {
        const std::vector<question> asked = std::exchange(questions_, {});
        if (!obstacle_) {
            return {};
        }
        std::vector<operation::exists> batch;
        for (const question& each : asked) {
            batch.push_back({each.path});
        }
        const auto replies = at_.ask_all(std::move(batch));
        for (std::size_t index = 0; index < asked.size() && obstacle_; ++index) {
            if (!replies[index]) {
                return failed_with(replies[index].error(), asked[index].path);
            }
            obstacle_ = check(asked[index], replies[index]->has_value());
        }
        return {};
    }

    [[nodiscard]] outcome<> check(const question& asked, bool is_there) const {
        if (is_there && asked.child.empty()) {
            return failed_as(
                exit_code::conflict,
                fmt::format(
                    "{} is there already: nothing was written. Use -f to overwrite existing nodes, "
                    "or -r to also delete nodes that are not in the file",
                    asked.path
                )
            );
        }
        if (!is_there && !asked.child.empty()) {
            return unexpected{failure{
                exit_code::no_node,
                fmt::format(
                    "{} has no parent: {} is neither on the server nor before it in {}. Nothing "
                    "was written",
                    asked.child,
                    asked.path,
                    what_.file_name
                ),
                make_error_code(errc::no_node),
                asked.path}};
        }
        return {};
    }

    connection& at_;
    const import_order& what_;
    bool remembers_paths_;
    bool is_to_be_repeated_ = false;
    std::size_t node_count_ = 0;
    std::size_t ephemeral_count_ = 0;
    std::string last_path_;
    path_set paths_;
    path_set parents_; ///< that the server was asked for
    std::vector<question> questions_;
    outcome<> obstacle_; ///< the first one that was found
};

/// Sorts what is there into what is in the file, what has to stay, and what is too much.
outcome<>
find_surplus(connection& at, const std::string& root, const file_survey& file, import_plan& into) {
    subtree_walk there{at, root};
    children_first nodes{[&there] {
        return there.next();
    }};
    std::vector<bool> stays; ///< by depth: one of the nodes whose parent is still to come
    while (true) {
        const auto next = nodes.next();
        if (!next) {
            return next.error().error == errc::no_node ? outcome<>{} : unexpected{next.error()};
        }
        if (!*next) {
            return {};
        }
        const listed_node& node = **next;
        const bool is_filed = file.needs(node.path);
        const bool is_of_session = node.stat.ephemeral_owner != session_id{};
        if (is_of_session && is_filed) {
            return failed_as(
                exit_code::conflict,
                fmt::format(
                    "{} is an ephemeral node of session 0x{:x}: nothing was changed. It is deleted "
                    "when that session ends",
                    node.path,
                    node.stat.ephemeral_owner.value
                )
            );
        }
        const bool is_expected = is_filed || is_there_always(node.path);
        stays.resize(std::max(stays.size(), node.depth + 2));
        const bool has_to_stay =
            stays[node.depth + 1] || is_expected || is_of_session || node.is_closed;
        stays[node.depth + 1] = false;
        stays[node.depth] = stays[node.depth] || has_to_stay;
        if (!has_to_stay) {
            into.surplus.add(node);
        } else if (!is_expected) {
            ++into.kept_count;
        }
    }
}

} // namespace

outcome<import_plan>
plan_import(connection& at, const import_order& what, const progress_callback& progress) {
    file_survey first{at, what, what.mode == import_mode::replace};
    file_survey second{at, what, true};
    auto read = first.read(progress);
    if (first.is_to_be_repeated()) {
        read = second.read(progress);
    }
    const file_survey& survey = first.is_to_be_repeated() ? second : first;
    import_plan made;
    made.node_count = survey.node_count();
    made.ephemeral_count = survey.ephemeral_count();
    if (read && what.mode == import_mode::replace) {
        read = find_surplus(at, what.root, survey, made);
    }
    if (read) {
        read = made.surplus.rewind();
    }
    return read ? outcome<import_plan>{std::move(made)} : unexpected{read.error()};
}

outcome<std::size_t> carry_out(
    connection& at, const import_order& what, import_plan plan, const progress_callback& progress
) {
    auto done = remove_nodes(
        at, [&plan] { return plan.surplus.next(); }, removal_batch_count
    );
    if (!done) {
        return unexpected{done.error()};
    }
    subtree_writer writer{at, what.mode != import_mode::refuse};
    done = read_nodes(what, [&](filed_node node) -> outcome<> {
        if (is_ephemeral(node) || is_there_always(node.path)) {
            return {};
        }
        auto added = writer.add(std::move(node.path), std::move(node.contents));
        progress(writer.written_count());
        return added;
    });
    if (done) {
        done = writer.finish();
    }
    return done ? outcome<std::size_t>{writer.written_count()} : unexpected{done.error()};
}

} // namespace conclave::shell
