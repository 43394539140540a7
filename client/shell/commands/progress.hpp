/// How far a command is that takes a while.
#pragma once

#include "client/shell/shell.hpp"

#include <chrono>
#include <string>
#include <string_view>

namespace conclave::shell::commands {

/// Shows "copied 124,000 of 200,201 nodes, 61 %, 4 s left" on a terminal, a few times a second.
class progress {
public:
    /// @param done  what is done with the nodes: "copied"
    /// @param total  how many nodes there are; 0: not known
    progress(shell& in, std::string_view done, std::size_t total = 0)
        : in_(in), done_(done), total_(total) {}

    /// To be called after each node, or each few.
    void show(std::size_t count);

private:
    using clock = std::chrono::steady_clock;

    shell& in_;
    std::string done_;
    std::size_t total_;
    clock::time_point begin_ = clock::now();
    clock::time_point next_ = begin_ + std::chrono::milliseconds{300};
};

/// "copied 124,000 of 200,201 nodes, 61 %, 4 s left"
[[nodiscard]] std::string progress_text(
    std::string_view done, std::size_t count, std::size_t total, std::chrono::milliseconds since
);

/// The number of nodes of a subtree. Without a terminal to show progress on, it is 0, and the
/// server is not asked.
[[nodiscard]] std::size_t expected_count(shell& in, const std::string& root);

} // namespace conclave::shell::commands
