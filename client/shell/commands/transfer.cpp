/// Subtrees that go to files and come from them.
#include "client/shell/arguments.hpp"
#include "client/shell/commands/planned_copy.hpp"
#include "client/shell/commands/progress.hpp"
#include "client/shell/copy/subtree_reading.hpp"
#include "client/shell/script_reader.hpp"
#include "client/shell/shell.hpp"
#include "client/shell/subtree_file.hpp"
#include "common/files/user_file.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <optional>
#include <unistd.h>
#include <utility>
#include <vector>

namespace conclave::shell::commands {

namespace {

struct exported_nodes {
    shell& in;
    node_server& server;
    std::string root;

    /// Writes nothing if there is no root. @return how many nodes were written
    outcome<std::size_t> write(std::ostream& to) const {
        std::optional<subtree_file_writer> file;
        progress exported{in, "exported", expected_count(in, root)};
        std::size_t count = 0;
        const auto read =
            read_subtree(server, root, [&](const std::string& path, const node_contents& contents) {
                exported.show(++count);
                return write_node(file ? *file : file.emplace(to, root), {path, contents});
            });
        if (!read) {
            return unexpected{read.error()};
        }
        file.value().finish();
        to.flush();
        return to ? outcome<std::size_t>{count}
                  : outcome<std::size_t>{failed_because("cannot write the file")};
    }
};

outcome<std::size_t> export_to_file(const exported_nodes& nodes, const std::string& name) {
    outcome<std::size_t> count{0};
    const std::error_code failed = files::write_user_file(name, [&](std::ostream& to) {
        count = nodes.write(to);
        return count.has_value();
    });
    return failed ? failed_because(fmt::format("{} cannot be written: {}", name, failed.message()))
                  : count;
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

outcome<> read_file(shell& in, std::istream& file, const copy_order& into) {
    constexpr std::size_t nodes_per_poll = 256;
    progress read{in, "read"};
    const auto done = read_subtree_file(file, into.source_name, [&](const filed_node& node) {
        into.nodes.add(node.path, node.contents);
        read.show(into.nodes.count());
        return into.nodes.count() % nodes_per_poll == 0 ? into.server.poll() : outcome<>{};
    });
    return done ? into.nodes.finish() : done;
}

} // namespace

outcome<> export_subtree(shell& in, const arguments& given) {
    node_server server{in};
    const exported_nodes nodes{in, server, given.word(0)};
    auto possible = server.learn_limits(server.to_server(nodes.root));
    possible = possible ? check_modes_are_known(server, given.has("plain")) : possible;
    if (!possible) {
        return possible;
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
    const std::string& root = given.word(0);
    node_server server{in};
    node_spool nodes;
    const copy_order order{
        server,
        nodes,
        given.word(1) == "-" ? "the input" : given.word(1),
        server.to_server(root),
        given.has("r")   ? existing_nodes::replace
        : given.has("f") ? existing_nodes::overwrite
                         : existing_nodes::refuse,
        given.has("plain")};
    auto done = read_file(in, **file, order);
    if (done && given.has("r") && nodes.count() == 0) {
        return failed_because(fmt::format(
            "{} has no znodes, so -r would delete all of {}. Nothing was changed",
            order.source_name,
            root
        ));
    }
    done = done ? server.learn_limits(order.root) : done;
    auto plan = done ? check_copy(in, order) : unexpected{done.error()};
    if (!plan) {
        failure refusal = plan.error();
        if (refusal.error == errc::node_exists) {
            refusal.text = fmt::format(
                "{} is there already: nothing was written. Use -f to overwrite existing nodes, "
                "or -r to also delete nodes that are not in the file",
                refusal.path
            );
        }
        return unexpected{std::move(refusal)};
    }
    const std::size_t count = plan->node_count;
    const std::size_t surplus_count = plan->surplus.count();
    const std::string deleted =
        surplus_count == 0 ? "" : fmt::format(", {} deleted", surplus_count);
    if (given.has("n")) {
        in.print(answer::done{
            fmt::format("{} nodes would be imported to {}{}", count, root, deleted)});
        return {};
    }
    done = write_copy(
        in,
        order,
        *plan,
        given.has("r") ? "To finish it, run the command again"
                       : "To finish it, run the command again with -f"
    );
    if (done) {
        in.print(answer::done{fmt::format("imported {} nodes to {}{}", count, root, deleted)});
    }
    return done;
}

} // namespace conclave::shell::commands
