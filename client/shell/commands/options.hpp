/// Options that several commands share.
#pragma once

#include "client/shell/arguments.hpp"
#include "client/shell/shell.hpp"

namespace conclave::shell::commands {

/// -v, a version; -1 (any) without it.
[[nodiscard]] outcome<std::int32_t> version_option(const arguments& given);

[[nodiscard]] outcome<std::int32_t> version_of(std::string_view text);

/// -w; with --zkcli also a second word, which was the way before 3.5 and is told to be.
[[nodiscard]] bool wants_watch(shell& in, const arguments& given, std::string_view usage);

/// Reads a node with `Plain`, or with `Watching` if a watch is wanted, which the shell then keeps.
template <class Plain, class Watching>
[[nodiscard]] outcome<typename Plain::result_type>
read_node(shell& in, const std::string& path, watch_target target, bool watches) {
    if (!watches) {
        auto seen = in.server().ask(Plain{path});
        if (!seen) {
            return failed_with(seen.error(), path);
        }
        return *std::move(seen);
    }
    auto seen = in.server().ask(Watching{path});
    if (!seen) {
        return failed_with(seen.error(), path);
    }
    in.watches().add(path, target, std::move(seen->next));
    return std::move(seen->result);
}

} // namespace conclave::shell::commands
