/// Subtrees that go to files and come from them.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/script_reader.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_file.hpp"
#include "client/shell/subtree_import.hpp"
#include "common/files/replacement.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace conclave::shell::commands {

namespace {

/// The nodes of a subtree whose root is known to be there.
class exported_nodes {
public:
    exported_nodes(shell& in, const std::string& root)
        : in_(in), root_(root), walk_(in.server(), root) {}

    /// Looks for the root, so that nothing is written if there is none.
    outcome<> begin() {
        auto found = walk_.next();
        if (!found) {
            return unexpected{found.error()};
        }
        first_ = *std::move(found);
        return {};
    }

    /// @return how many nodes were written
    outcome<std::size_t> write(std::ostream& to) {
        subtree_file_writer file{to, root_};
        progress exported{in_, "exported", expected_count(in_, root_)};
        std::size_t count = 0;
        auto read = read_contents(
            in_.server(),
            [this] { return next(); },
            true,
            [&](const listed_node& node, std::optional<node_contents> contents) -> outcome<> {
                auto added =
                    write_node(file, {relative_path(node.path, root_), *std::move(contents)});
                exported.show(++count);
                return added;
            }
        );
        if (!read) {
            return unexpected{read.error()};
        }
        file.finish();
        to.flush();
        return to ? outcome<std::size_t>{count}
                  : outcome<std::size_t>{failed_because("cannot write the file")};
    }

private:
    outcome<std::optional<listed_node>> next() {
        return first_ ? std::exchange(first_, std::nullopt) : walk_.next();
    }

    shell& in_;
    std::string root_;
    subtree_walk walk_;
    std::optional<listed_node> first_;
};

unexpected<failure> not_written(const std::string& name, int why) {
    return failed_because(fmt::format("{} cannot be written: {}", name, std::strerror(why)));
}

/// Takes the place of an earlier file once it is whole, so that a server that is gone or a disk
/// that is full does not cost the earlier one.
outcome<std::size_t> export_to_new_file(exported_nodes& nodes, const std::filesystem::path& name) {
    const auto create = [](const std::string& fresh) { // private: lists hold hashes of passwords
        return ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    };
    files::replacement next{name, ".new", create};
    if (next.failure()) {
        return not_written(next.temporary_path(), next.failure().value());
    }
    std::ofstream file{next.temporary_path(), std::ios::binary};
    auto count = nodes.write(file);
    file.close();
    if (count && (!file || !next.commit())) {
        return not_written(name.string(), file ? next.failure().value() : errno);
    }
    return count;
}

outcome<std::size_t> export_to_file(exported_nodes& nodes, const std::filesystem::path& name) {
    std::error_code failed;
    const std::filesystem::file_status there = std::filesystem::status(name, failed);
    if (!std::filesystem::exists(there)) {
        return export_to_new_file(nodes, name);
    }
    if (std::filesystem::is_regular_file(there)) { // a symbolic link stays
        return export_to_new_file(nodes, std::filesystem::canonical(name, failed));
    }
    std::ofstream pipe{name, std::ios::binary};
    return pipe ? nodes.write(pipe) : outcome<std::size_t>{not_written(name.string(), errno)};
}

/// Copies what can be read only once. The session lives on while the input is slow.
outcome<std::unique_ptr<std::istream>>
keep_input(shell& in, int descriptor, const std::string& name) {
    constexpr std::size_t piece_size = std::size_t{64} << 10U;
    auto kept = make_scratch_file();
    std::vector<char> piece(piece_size);
    input_wait input{in.loop(), descriptor};
    while (input.await()) {
        const ssize_t size = ::read(descriptor, piece.data(), piece.size());
        if (size < 0) {
            return failed_because(fmt::format("{} cannot be read: {}", name, std::strerror(errno)));
        }
        if (size == 0) {
            if (auto written = rewind_scratch_file(*kept); !written) {
                return unexpected{written.error()};
            }
            return std::unique_ptr<std::istream>{std::move(kept)};
        }
        kept->write(piece.data(), size);
    }
    return failed_with(std::make_error_code(std::errc::interrupted), {});
}

/// A stream that can be read again from its beginning.
outcome<std::unique_ptr<std::istream>> open_input(shell& in, const std::string& name) {
    if (name == "-") {
        return keep_input(in, STDIN_FILENO, "the input");
    }
    const int descriptor = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return failed_because(fmt::format("{} cannot be read: {}", name, std::strerror(errno)));
    }
    std::error_code failed;
    if (!std::filesystem::is_regular_file(name, failed)) {
        auto kept = keep_input(in, descriptor, name);
        ::close(descriptor);
        return kept;
    }
    ::close(descriptor);
    return std::unique_ptr<std::istream>{std::make_unique<std::ifstream>(name, std::ios::binary)};
}

/// What was left out, and why.
void remark_on(shell& in, const import_plan& plan) {
    if (plan.ephemeral_count > 0) {
        in.output().remark(fmt::format(
            "skipped {} ephemeral nodes: they belonged to other sessions", plan.ephemeral_count
        ));
    }
    if (plan.kept_count > 0) {
        in.output().remark(fmt::format(
            "kept {} nodes that are not in the file: ephemeral nodes of active sessions, ancestors "
            "of these or of nodes in the file, and nodes that cannot be listed",
            plan.kept_count
        ));
    }
}

} // namespace

outcome<> export_subtree(shell& in, const arguments& given) {
    exported_nodes nodes{in, given.word(0)};
    if (auto found = nodes.begin(); !found) {
        return found;
    }
    if (given.count() == 1 || given.word(1) == "-") {
        const auto count = nodes.write(std::cout);
        return count ? outcome<>{} : outcome<>{unexpected{count.error()}};
    }
    const auto count = export_to_file(nodes, given.word(1));
    if (!count) {
        return unexpected{count.error()};
    }
    in.print(answer::done{fmt::format("exported {} nodes to {}", *count, given.word(1))});
    return {};
}

outcome<> import_subtree(shell& in, const arguments& given) {
    const auto file = open_input(in, given.word(1));
    if (!file) {
        return unexpected{file.error()};
    }
    const import_order order{
        **file,
        given.word(1) == "-" ? "the input" : given.word(1),
        given.word(0),
        given.has("r")   ? import_mode::replace
        : given.has("f") ? import_mode::write_over
                         : import_mode::refuse};
    progress checked{in, "checked"};
    auto plan =
        plan_import(in.server(), order, [&checked](std::size_t count) { checked.show(count); });
    if (!plan) {
        return unexpected{plan.error()};
    }
    remark_on(in, *plan);
    const std::string& root = order.root;
    const std::size_t surplus_count = plan->surplus.count();
    const std::string deleted =
        surplus_count == 0 ? "" : fmt::format(", {} deleted", surplus_count);
    if (given.has("n")) {
        in.print(answer::done{
            fmt::format("{} nodes would be imported to {}{}", plan->node_count, root, deleted)});
        return {};
    }
    progress imported{in, "imported", plan->node_count};
    const auto written =
        carry_out(in.server(), order, *std::move(plan), [&imported](std::size_t count) {
            imported.show(count);
        });
    if (!written) {
        return unexpected{written.error()};
    }
    in.print(answer::done{fmt::format("imported {} nodes to {}{}", *written, root, deleted)});
    return {};
}

} // namespace conclave::shell::commands
