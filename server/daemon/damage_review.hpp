/// Examines a checkpoint again after it was called damaged.
#pragma once

#include <filesystem>
#include <functional>

namespace conclave {

/// Returns true if the rows match their digest: a read error has passed, or only the checksums
/// were wrong. Wrong checksums are removed, so that the next start computes new ones.
///
/// It reads the whole checkpoint, which no store may have open. `on_progress` may throw to stop it.
[[nodiscard]] bool
review_damage(const std::filesystem::path& checkpoint, const std::function<void()>& on_progress);

} // namespace conclave
