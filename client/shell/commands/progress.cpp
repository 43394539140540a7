#include "client/shell/commands/progress.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <unistd.h>

namespace conclave::shell::commands {

void progress::show(std::size_t count) {
    constexpr std::chrono::milliseconds interval{200};
    const clock::time_point now = clock::now();
    if (now >= next_) {
        next_ = now + interval;
        const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(now - begin_);
        in_.output().show_progress(progress_text(done_, count, total_, since));
    }
}

std::string progress_text(
    std::string_view done, std::size_t count, std::size_t total, std::chrono::milliseconds since
) {
    constexpr std::size_t whole = 100;
    if (count == 0 || total == 0) {
        return fmt::format("{} {} nodes", done, fmt::group_digits(count));
    }
    const std::size_t known = std::max(count, total); // more may have come since they were counted
    const double left = static_cast<double>(known - count) / static_cast<double>(count);
    const auto left_s = std::chrono::duration<double>(since).count() * left;
    return fmt::format(
        "{} {} of {} nodes, {} %, {:.0f} s left",
        done,
        fmt::group_digits(count),
        fmt::group_digits(known),
        count * whole / known,
        left_s
    );
}

std::size_t expected_count(shell& in, const std::string& root) {
    if (isatty(STDERR_FILENO) != 1 || in.output().chosen_look() != look::text) {
        return 0;
    }
    const auto below = in.server().ask(client::operation::get_all_children_number{root});
    return below && *below >= 0 ? static_cast<std::size_t>(*below) + 1 : 0;
}

} // namespace conclave::shell::commands
