#pragma once

#include <string_view>

namespace conclave::maintenance {

/// The error for a file of a backup whose format number is higher than the supported one.
inline constexpr std::string_view later_version =
    "it was written by a later version of this program; nothing is damaged, use that version";

} // namespace conclave::maintenance
