/// The number of CPUs from which the server derives its thread counts.
#pragma once

#include <filesystem>
#include <optional>

namespace conclave::resources {

/// Returns the lowest CPU quota of the process's cgroups, rounded up to whole CPUs, or nothing if
/// there is no quota. `root` is "/" outside of tests.
[[nodiscard]] std::optional<unsigned> cpu_quota(const std::filesystem::path& root);

/// Returns how many CPUs the affinity mask and the quota allow, at least 1. Reads files of the
/// kernel with the first call, and returns the same number from then on. Thread-safe.
[[nodiscard]] unsigned usable_cpu_count();

} // namespace conclave::resources
