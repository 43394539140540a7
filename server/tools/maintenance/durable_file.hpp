/// Writes files atomically and durably.
#pragma once

#include <conclave/function_ref.hpp>
#include <conclave/result.hpp>
#include <conclave/types.hpp>

#include <cstdint>
#include <filesystem>
#include <string>

namespace conclave::maintenance {

/// Calls `fill` with a function that writes bytes to "<path>.part" and returns false on failure.
/// Then syncs the file and renames it to `path`. Only its owner can read it.
/// @return its size; on failure an error message, and no file remains
[[nodiscard]] result<std::int64_t, std::string> write_durably(
    const std::filesystem::path& path,
    function_ref<result<void, std::string>(function_ref<bool(bytes_view)>)> fill
);

/// The same for a content that is in memory.
[[nodiscard]] result<std::int64_t, std::string>
write_text_durably(const std::filesystem::path& path, bytes_view content);

} // namespace conclave::maintenance
