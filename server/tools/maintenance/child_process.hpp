/// Runs code that can crash in a child process.
#pragma once

#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <functional>
#include <string>

namespace conclave::maintenance {

struct child_failure {
    std::string text;
    bool has_crashed = false; ///< by its own fault, unlike a child that the kernel or a user kills
};

/// Calls `work` in a forked child, and returns its result of at most 1 MiB. The calling process
/// must have only one thread.
/// @return an error message if `work` threw an exception or the child was killed
/// @throws interruption after it has killed the child, whose files the caller must remove
[[nodiscard]] result<bytes, child_failure> run_in_child(const std::function<bytes()>& work);

} // namespace conclave::maintenance
