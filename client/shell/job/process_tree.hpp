/// The descendants of this process, as /proc shows them.
#pragma once

#include <set>
#include <string_view>
#include <sys/types.h>
#include <vector>

namespace conclave::shell {

struct process {
    pid_t id = 0;
    pid_t parent = 0;
};

/// Returns the living descendants of this process, parents before their children. It leaves out the
/// processes in `excluded` with their descendants, and finds nothing without a usable /proc.
[[nodiscard]] std::vector<process> descendants(const std::set<pid_t>& excluded = {});

/// Returns why `descendants` would miss processes, and what to do about it. Returns an empty text
/// if it finds all.
[[nodiscard]] std::string_view obstacle_to_supervision();

/// Also works for a child that has ended, until it is reaped.
[[nodiscard]] bool ignores_hangup(pid_t id);

/// Returns the exit code of a program, or 128 + the number of the signal that has ended it.
[[nodiscard]] int exit_code_of_status(int status);

} // namespace conclave::shell
